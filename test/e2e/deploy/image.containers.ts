import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { acquireBinary, DOCKER, httpOk, IMAGE_COMMIT, laneEngine, ROOT, tempDir, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { docker, inspect } from './docker.ts';
import { outputOf } from './output-of.ts';

const describeWith = await requires(laneEngine);
const URL = 'http://127.0.0.1:9460';
const README = await readFile(join(ROOT, 'deploy/README.md'), 'utf8');

function fromReadme(pattern: RegExp): string {
  const [found] = pattern.exec(README) ?? [];
  if (found === undefined) throw new Error(`deploy/README.md has nothing like ${String(pattern)}`);
  return found;
}

async function untilHealthy(container: string): Promise<void> {
  const isHealthy = async () => (await inspect(container, '{{.State.Health.Status}}')) === 'healthy';
  await until(isHealthy, { what: `the engine to call ${container} healthy`, intervalMs: 1000 });
}

describeWith('the image', () => {
  describe('started as its README says', () => {
    const folder = tempDir('image');

    async function runFromReadme(command: string): Promise<string> {
      const line = fromReadme(new RegExp(`^docker ${command} (?:.*\\\\\\n)*.*`, 'm'));
      const PATH = [dirname(await acquireBinary(DOCKER)), process.env['PATH']].join(delimiter);
      return outputOf(['sh', '-ec', line], { cwd: folder.path, env: { PATH, PWD: folder.path } });
    }

    beforeAll(async () => {
      // The store's address becomes a closed port of the container itself.
      const config = fromReadme(/(?<=```yaml\n)[^`]+/).replace(/(?<=http:\/\/)[^:/]+/, '127.0.0.1');
      await mkdir(join(folder.path, 'config'));
      await writeFile(join(folder.path, 'config/tandem.yaml'), config);
      await chmod(join(folder.path, 'config'), 0o755);
      await chmod(join(folder.path, 'config/tandem.yaml'), 0o644);
      await runFromReadme('run');
      await until(() => httpOk(`${URL}/-/ready`), { what: 'Tandem to be ready on its published port' });
    });
    afterAll(async () => {
      await docker('rm', '--force', 'tandem');
      await docker('volume', 'rm', '--force', 'tandem');
      await folder.remove();
    });

    test('serves the console, and answers commands under docker exec', async () => {
      expect(await (await fetch(URL)).text()).toContain('console/app.js');
      expect(await runFromReadme('exec')).toMatch(/cluster/i);
      expect(await docker('exec', 'tandem', 'tandem', '--version')).toContain(IMAGE_COMMIT.slice(0, 7));
    });

    test('runs as process 1 of its own user, with a read-only root, its data in the volume and no npm', async () => {
      const inside = (script: string) => docker('exec', 'tandem', 'sh', '-ec', script);
      expect(await inside('stat -c "%u:%g %U" /proc/1; cat /proc/1/cmdline')).toMatch(/^65532:65532 tandem\n.*tandem/);
      await expect(inside('touch /usr/local/file')).rejects.toThrow('Read-only file system');
      expect(await inside('ls /var/lib/tandem')).toContain('log');
      expect(await inside('ls /usr/local/bin')).toBe('node\ntandem\n');
    });

    test('passes its health check', async () => {
      await untilHealthy('tandem');
      expect(await inspect('tandem', '{{json .Config.Healthcheck.Test}}')).toContain('healthcheck.mjs');
    });

    test('reloads on SIGHUP', async () => {
      await runFromReadme('kill');
      const isReloaded = async () => (await docker('logs', 'tandem')).includes('configuration reloaded');
      expect(await until(isReloaded, { what: 'the reload', intervalMs: 500 })).toBe(true);
    });

    test('stops on SIGTERM before the engine has to kill it', async () => {
      await docker('stop', 'tandem');
      expect(await inspect('tandem', '{{.State.Status}} {{.State.ExitCode}}')).toBe('exited 0');
    });
  });

  test.each([
    ['ingest', 9461, []],
    ['alerts', 9093, ['--config.file=/etc/tandem/alertmanager.yml']],
  ])('runs %s on its published port %d without a listen address', async (command, port, flags) => {
    const routes = `--volume=${ROOT}/deploy/compose/common/alertmanager.yml:/etc/tandem/alertmanager.yml:ro`;
    const options = ['--detach', '--pull=never', `--name=${command}`, `--publish=127.0.0.1:${port}:${port}`, routes];
    await docker('run', ...options, 'tandem', command, ...flags);
    try {
      await until(() => httpOk(`http://127.0.0.1:${port}/-/ready`), { what: `${command} on its published port` });
      expect(await docker('logs', command)).not.toContain('unknown environment variable');
    } finally {
      await docker('rm', '--force', '--volumes', command);
    }
  });

  test('runs the demo', async () => {
    const confined = ['--read-only', '--tmpfs=/tmp', '--cap-drop=ALL', '--network=none'];
    const output = await docker('run', '--rm', '--pull=never', ...confined, 'tandem', 'demo');
    expect(output).toMatch(/killed "a".*"b" is elected.*twice: 0, out of order: 0/su);
  });
});
