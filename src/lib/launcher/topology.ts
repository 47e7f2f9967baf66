/** Derives the entry point and the settings of each node from the shape of its cluster. */
import { join } from 'node:path';

/** The id of the master in a cluster without elections. */
export const FIXED_MASTER = 'master';

/** The program that a node runs. */
export type Entry = 'master' | 'secondary';

/** Settings, as environment variables. */
export type Environment = Readonly<Record<string, string | number | boolean>>;

export interface Topology {
  readonly hasElections: boolean;
  /** The ids of the initial members, including a fixed master. Any other node is a read replica. */
  readonly members: readonly string[];
  /** The parent of the data directories; null if the nodes keep the log in memory. */
  readonly directory: string | null;
  /** The URL at which the other nodes reach this node. */
  readonly peerUrl: (id: string) => string;
}

export interface NodeConfig {
  readonly entry: Entry;
  readonly environment: Readonly<Record<string, string>>;
}

export function configureNode(topology: Topology, id: string, port: number): NodeConfig {
  const { hasElections, members, directory, peerUrl } = topology;
  const formatList = (ids: readonly string[]) =>
    ids.map((member) => `${member}=${peerUrl(member)}`).join();
  const environment: Record<string, string> = { NODE_ID: id, PORT: String(port) };
  if (directory !== null) environment.DATA_DIR = join(directory, id);
  if (hasElections) {
    environment.MEMBERS = formatList(members);
  } else if (id === FIXED_MASTER) {
    environment.SECONDARIES = formatList(members.filter((member) => member !== id));
  }
  if (!members.includes(id)) {
    environment.JOIN = peerUrl(members[0] as string);
    environment.ADVERTISE_URL = peerUrl(id);
  }
  return { entry: hasElections || id === FIXED_MASTER ? 'master' : 'secondary', environment };
}
