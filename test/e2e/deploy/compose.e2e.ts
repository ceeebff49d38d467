import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';
import { acquireBinary, DOCKER_COMPOSE, program, ROOT } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { outputOf } from './output-of.ts';

const describeWith = await requires(program(DOCKER_COMPOSE));

/** A service as `docker compose config` prints it. */
interface Service {
  readonly build?: { readonly context: string; readonly dockerfile: string };
  readonly ports?: readonly { readonly host_ip?: string; readonly published: string }[];
  readonly volumes?: readonly { readonly type: string; readonly source: string }[];
}

// The lane "containers" runs both stacks. These are the things that such a run does not show.
describeWith('the Compose files', () => {
  describe.each(['small', 'full'])('%s', (stack) => {
    const cwd = join(ROOT, 'deploy/compose', stack);
    let services: readonly Service[];

    beforeAll(async () => {
      // A warning would come before the JSON, and fail here.
      const json = await outputOf([await acquireBinary(DOCKER_COMPOSE), 'config', '--format=json'], { cwd });
      services = Object.values((JSON.parse(json) as { services: Record<string, Service> }).services);
    });

    test("mounts only files that exist, and builds the image once, from the repository's root", () => {
      const mounts = services.flatMap(({ volumes = [] }) => volumes).filter(({ type }) => type === 'bind');
      expect(mounts.filter(({ source }) => !existsSync(source))).toEqual([]);
      expect(services.flatMap(({ build }) => build ?? [])).toMatchObject([
        { context: ROOT, dockerfile: 'deploy/Dockerfile' },
      ]);
    });

    test('publishes the ports in its README, on the loopback only', async () => {
      const readme = await readFile(join(cwd, 'README.md'), 'utf8');
      const documented = [...new Set(readme.match(/(?<=localhost:)\d+/g))].map((port) => `127.0.0.1:${port}`);
      const ports = services.flatMap((service) => service.ports ?? []);
      expect(ports.map((port) => `${port.host_ip}:${port.published}`).toSorted()).toEqual(documented.toSorted());
    });
  });
});
