/** The names of load targets in the manual and the chart. */
export const NAMES: Readonly<Record<string, string>> = {
  floor: 'bare node:http',
  client: 'our client',
  redis: 'Redis',
  nats: 'NATS JetStream',
};
