/** The course's requirements, on nodes in this process. `e2e/course/` checks them on real processes. */
import { describeRequirements } from '../../harness/course/requirements.ts';
import { LOCAL } from '../../harness/support/nodes/local.ts';
import { urlAt } from '../../harness/support/nodes/transport.ts';

describeRequirements({ name: "the course's requirements", spawn: LOCAL.spawn, urlAt });
