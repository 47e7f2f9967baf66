/** The scenario interface: a name, a description, and a run that returns tables and series. */
import type { LoadGenerator } from '../measure/load.ts';
import type { Spread } from '../measure/statistics.ts';
import type { Peer } from '../peers/versions.ts';
import type { Table } from '../report/table.ts';

export interface Context {
  readonly load: LoadGenerator;
  /** The installed peers to benchmark as well, with their versions. */
  readonly peers: ReadonlyMap<Peer, string>;
}

/** Figures for a panel of the chart. */
export interface Series {
  readonly panel: 'throughput' | 'batches' | 'connections' | 'memory' | 'files';
  readonly name: string;
  readonly points: readonly { readonly label: string; readonly value: Spread }[];
}

export interface Outcome {
  readonly tables: readonly Table[];
  readonly series?: readonly Series[];
}

export interface Scenario {
  readonly name: string;
  /** A one-sentence description. */
  readonly shows: string;
  /** Any processes that it starts are killed afterwards. */
  run(context: Context): Promise<Outcome>;
}
