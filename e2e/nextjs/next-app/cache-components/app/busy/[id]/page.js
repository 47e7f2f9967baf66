/** The server prerenders this page for each new id. */
import { connection } from 'next/server';
import { Suspense } from 'react';
import { countLikes } from '../../../../app/count-likes.js';

export const generateStaticParams = () => [{ id: 'built' }];

async function countOnce(id) {
  'use cache';
  return countLikes(id);
}

async function Cached({ id }) {
  // No node runs during the build.
  await connection();
  return <p>{`cached ${await countOnce(id)}`}</p>;
}

async function Current({ id }) {
  return <p>{`current ${await countLikes(id)}`}</p>;
}

export default async function Page({ params }) {
  const { id } = await params;
  return Object.entries({ Cached, Current }).map(([name, Count]) => (
    <Suspense key={name}>
      <Count id={id} />
    </Suspense>
  ));
}
