/** The panel with the curl equivalents of the web UI. Its commands follow the endpoint through a failover. */

import { isConnected } from '../data/cluster.js';
import { endpointUrl } from '../data/endpoint.js';
import { needsToken } from '../data/setup.js';
import { copyableCommand, showCommands } from './commands.js';
import { element } from './dom.js';
import { openPanel } from './panel.js';

function listReadCommands() {
  if (!isConnected) return [element('p', 'muted', 'The commands appear when a node responds.')];
  const token = needsToken ? ' -H "authorization: Bearer $API_TOKEN"' : '';
  const events = "curl -N -H 'accept: text/event-stream'";
  const commands = {
    'Tail the log': `${events}${token} ${endpointUrl}/messages`,
    'Watch the cluster health': `${events} ${endpointUrl}/health`,
    'Read the last ten messages': `curl${token} '${endpointUrl}/messages?last=10'`,
    'Get the OpenAPI description': `curl ${endpointUrl}/openapi.json`,
  };
  return Object.entries(commands).map(([label, command]) => {
    return element('p', '', `${label}: `, ...copyableCommand(command));
  });
}

export function openCurl() {
  const list = element('div', 'commands');
  openPanel('curl commands', [list], () => showCommands(list, listReadCommands()));
}
