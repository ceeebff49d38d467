// node main.js <program> [args…] builds Tandem's image, and runs the program beside a container engine that has it.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { acquireBinary, program } from '../launch/binary.ts';
import { availability } from '../launch/requirement.ts';
import { tempDir } from '../launch/temp-dir.ts';
import { nodeExporter } from '../peers/exporters.ts';
import { ROOT, say } from '../runner/command.ts';
import { withExtraCertificates } from '../runner/extra-certificates.ts';
import { runInForeground } from './foreground.ts';
import { DOCKER, DOCKER_COMPOSE, HELM, IMAGE_COMMIT } from './lane.ts';
import { installPodman, isolated, mustRun, Podman } from './podman.ts';
import { withStandIns } from './stand-ins.ts';

/** Nothing can be installed beside the engine, where there is no network. */
const USED_BY_TESTS = [
  program({ binary: 'prometheus', debianPackage: 'prometheus', packaged: true }),
  nodeExporter,
  program(HELM),
];

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = 1;
}

async function main(command: readonly string[]): Promise<number> {
  if (command.length === 0) throw new Error('usage: main.js <program> [args…]');
  await installPodman();
  for (const client of [DOCKER, DOCKER_COMPOSE]) await acquireBinary(client);
  for (const requirement of USED_BY_TESTS) await availability(requirement);
  return withStandIns((standIns) => runBesideEngine(command, standIns));
}

async function runBesideEngine(command: readonly string[], standIns: Podman): Promise<number> {
  // All that this run builds and starts is in this folder, and goes with it.
  const folder = tempDir('engine');
  try {
    const podman = await Podman.in(folder.path, standIns);
    await buildTandem(podman, folder.path);
    const engine = isolated([process.execPath, join(import.meta.dirname, 'engine-main.js'), ...command], 'own');
    return await runInForeground(engine, { ...podman.env, DOCKER_CONFIG: join(folder.path, 'docker') });
  } finally {
    await folder.remove();
  }
}

async function buildTandem(podman: Podman, folder: string): Promise<void> {
  const startMs = performance.now();
  await podman.build(
    'docker.io/library/tandem',
    `--file=${join(ROOT, 'deploy/Dockerfile')}`,
    // Docker finds this file by its name. Podman 4.3 does not.
    `--ignorefile=${join(ROOT, 'deploy/Dockerfile.dockerignore')}`,
    `--build-arg=TANDEM_COMMIT=${IMAGE_COMMIT}`,
    ...(await registryMounts(folder)),
    ROOT,
  );
  say(`Built deploy/Dockerfile in ${Math.round((performance.now() - startMs) / 1000)} s.`);
}

/** Lets npm in the build reach and trust the same registry as npm on this machine. */
async function registryMounts(folder: string): Promise<string[]> {
  const registry = await mustRun(['npm', 'config', 'get', 'registry', '--loglevel=error'], { name: 'ask npm' });
  const certificates = withExtraCertificates().NODE_EXTRA_CA_CERTS;
  const npmrc = join(folder, 'npmrc');
  await writeFile(npmrc, `registry=${registry.trim()}\n${certificates === undefined ? '' : 'cafile=/run/ca.pem\n'}`);
  const mounts = [`${npmrc}:/root/.npmrc`, ...(certificates === undefined ? [] : [`${certificates}:/run/ca.pem`])];
  return mounts.map((mount) => `--volume=${mount}:ro`);
}
