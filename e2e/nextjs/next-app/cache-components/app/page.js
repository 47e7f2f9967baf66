/** The build prerenders this page, and fails if a call reads the clock before its first request. */
import { Suspense } from 'react';
import { log, posts } from '../../app/blog.js';

const CALLS = {
  load: async () => (await posts.load('cached')).state,
  read: async () => (await log.read({ tags: ['post:cached'], since: '1h' })).messages.length,
  decide: () => posts.decide('other', () => null),
};

async function Result({ name }) {
  return <p>{`${name}: ${await CALLS[name]()}`}</p>;
}

export default function Page() {
  return Object.keys(CALLS).map((name) => (
    <Suspense key={name}>
      <Result name={name} />
    </Suspense>
  ));
}
