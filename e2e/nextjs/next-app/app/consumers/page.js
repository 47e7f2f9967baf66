/** The build tries to render this page statically. Its call needs the master. */
import { log } from '../blog.js';

export default async function Page() {
  return <p>{(await log.consumers()).map(({ name }) => name).join()}</p>;
}
