// main.ts starts this in new namespaces. It serves Docker's API there while the given command runs.
import { existsSync } from 'node:fs';

import { launch } from '../launch/process.ts';
import { runInForeground } from './foreground.ts';
import { runHealthChecks } from './health-checks.ts';
import { ENGINE_SOCKET } from './lane.ts';
import { mustRun } from './podman.ts';

const DOCKER_HOST = `unix://${ENGINE_SOCKET}`;

await mustRun(['ip', 'link', 'set', 'lo', 'up'], { name: 'set up the loopback' });
const engine = await launch({
  name: 'podman',
  command: 'podman',
  args: ['system', 'service', '--time=0', DOCKER_HOST],
  ready: () => existsSync(ENGINE_SOCKET),
});
void runHealthChecks(ENGINE_SOCKET);

const code = await runInForeground(process.argv.slice(2), {
  DOCKER_HOST,
  DOCKER_CONTEXT: undefined,
  // Ryuk is a public image that removes what a test leaves behind.
  TESTCONTAINERS_RYUK_DISABLED: 'true',
});
if (!engine.running) process.stderr.write(`Podman has ended early:\n${engine.output.tail()}\n`);
// The end of the namespaces would stop the containers too, but leave their cgroups.
await mustRun(['podman', 'rm', '--all', '--force', '--time=0'], { name: 'remove the containers' });
process.exit(code);
