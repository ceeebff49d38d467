import { cp, mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { launch, type LaunchedProcess, program, ROOT, tempDir, untilPasses } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { childOf } from './child-of.ts';
import { buildImage, type Image, imageBuilder, inImage } from './image-builder.ts';
import { outputOf } from './output-of.ts';

const describeWith = await requires(imageBuilder, program({ binary: 'ip', debianPackage: 'iproute2' }));
const COMMIT = '0123456789abcdef0123456789abcdef01234567';
const BUILD_TIMEOUT_MS = 30 * 60_000;

/** This runs in new mount and network namespaces, so the host sees neither the mounts nor the ports. */
const SET_UP = `
  mount --bind "$0" "$0"
  mount -o remount,bind,ro "$0"
  mount -t proc proc "$0/proc"
  mount -t tmpfs tmpfs "$0/tmp"
  mount --bind "$1" "$0$2"
  ip link set lo up
  shift 2
  exec "$@"`;

describeWith('the image, with a read-only root', () => {
  const folder = tempDir('image');
  const containers: LaunchedProcess[] = [];
  let image: Image;

  async function run(command: readonly string[]): Promise<LaunchedProcess> {
    const volume = await mkdtemp(join(folder.path, 'volume-'));
    await outputOf(['cp', '-aT', join(image.root, image.volume), volume]);
    // A change of user clears the signal that --kill-child sets.
    const tandem = inImage(image, ['setpriv', '--pdeathsig=KILL', '--no-new-privs', ...image.entrypoint, ...command]);
    const namespaces = ['--mount', '--net', '--pid', '--kill-child'];
    const args = [...namespaces, 'sh', '-ec', SET_UP, image.root, volume, image.volume, ...tandem];
    const container = await launch({ name: 'container', command: 'unshare', args });
    containers.push(container);
    return container;
  }

  function exec(container: LaunchedProcess, command: readonly string[]): Promise<string> {
    const enter = ['nsenter', `--target=${childOf(container)}`, '--mount', '--net', '--pid'];
    return outputOf([...enter, ...inImage(image, command)]);
  }

  async function untilReady(container: LaunchedProcess, port: number): Promise<void> {
    await container.waitForLine(/listening/i);
    // A server that listened on 127.0.0.1 alone would refuse this address.
    const probe = `fetch('http://127.0.0.2:${port}/-/ready').then(({ ok }) => process.exit(ok ? 0 : 1))`;
    await untilPasses('Tandem is ready', async () => {
      await exec(container, ['node', '-e', probe]);
    });
  }

  beforeAll(async () => {
    image = await buildImage(folder.path, { TANDEM_COMMIT: COMMIT });
  }, BUILD_TIMEOUT_MS);
  afterEach(() => Promise.all(containers.splice(0).map((container) => container.kill())));
  afterAll(() => folder.remove());

  test('runs "up" without configuration, as process 1 of an ordinary user', async () => {
    const container = await run(image.cmd);
    await untilReady(container, 9460);
    expect(container.output.text).toMatch(/\bpid=1\b/);
    expect(await exec(container, ['stat', '-c', '%u:%g %U', '/proc/1'])).toBe('65532:65532 tandem\n');
    expect(await exec(container, ['ls', '/var/lib/tandem'])).not.toBe('');
    expect(await exec(container, ['tandem', '--version'])).toContain(COMMIT.slice(0, 7));
    await exec(container, ['tandem', 'ha', 'list']);
    await expect(exec(container, ['touch', '/var/tmp/file'])).rejects.toThrow('Read-only file system');
  });

  test.each([
    ['up', 9460],
    ['ingest', 9461],
    ['dedup', 9462],
    ['rollup', 9463],
    ['forward', 9464],
    ['console', 9465],
    ['alerts', 9093],
  ])('"%s" listens on port %i, is healthy, and stops on SIGTERM', async (command, port) => {
    await cp(join(ROOT, 'deploy/compose/common'), join(image.root, 'etc/tandem'), { recursive: true });
    await cp(join(ROOT, 'deploy/compose/small/tandem.yaml'), join(image.root, 'etc/tandem/tandem.yaml'));
    const container = await run([command]);
    await untilReady(container, port);
    await exec(container, image.healthcheck);
    process.kill(childOf(container), 'SIGTERM');
    expect(await container.exited).toEqual({ code: 0, signal: null });
  });
});
