import { expect, test } from '@jest/globals';
import { launchPrometheus, launchTandem, prometheus3, Random, testRuns, testSeed, untilPasses } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { toProtobuf } from './door.ts';
import { CONFIGS, randomRequest } from './random-requests.ts';
import { linesOfPrometheus } from './stored.ts';

const REQUESTS = testRuns(150);
const FLAGS = ['--web.enable-otlp-receiver', '--web.enable-remote-write-receiver', '--enable-feature=exemplar-storage'];

async function post(url: string, body: Uint8Array | string): Promise<void> {
  const headers = { 'content-type': typeof body === 'string' ? 'application/json' : 'application/x-protobuf' };
  const response = await fetch(`${url}/api/v1/otlp/v1/metrics`, { method: 'POST', headers, body });
  expect([response.status, await response.text()]).toEqual([200, typeof body === 'string' ? '{}' : '']);
}

/** Jest would take minutes to print the difference of such long lists. */
function someOnlyIn(lines: readonly string[], others: readonly string[]): readonly string[] {
  const known = new Set(others);
  return lines.filter((line) => !known.has(line)).slice(0, 5);
}

const describeWith = await requires(prometheus3);

describeWith('random requests', () => {
  test.each(CONFIGS)(
    'with %s leave the same in a Prometheus behind Tandem as in one that takes them itself',
    async (name, otlp) => {
      const start = (): ReturnType<typeof launchPrometheus> =>
        launchPrometheus({ config: JSON.stringify({ otlp }), flags: FLAGS });
      const [direct, behind] = await Promise.all([start(), start()]);
      const target = {
        name: 'store',
        url: `${behind.url}/api/v1/write`,
        protobuf_message: 'io.prometheus.write.v2.Request',
      };
      const config = JSON.stringify({ stream: { partitions: 1 }, ingest: { otlp }, forward: { targets: [target] } });
      const tandem = await launchTandem({ command: 'up', config });
      try {
        const random = new Random(testSeed() + name.length);
        for (let run = 0; run < REQUESTS; run++) {
          const request = randomRequest(random, String(run));
          const body = toProtobuf(request);
          await Promise.all([post(direct.url, body), post(tandem.url, run % 2 === 0 ? body : JSON.stringify(request))]);
        }
        const theirs = await linesOfPrometheus(direct.url, 'case', '.+');
        expect(theirs.length).toBeGreaterThan(10 * REQUESTS);
        const compare = async (): Promise<void> => {
          const ours = await linesOfPrometheus(behind.url, 'case', '.+');
          expect([someOnlyIn(ours, theirs), someOnlyIn(theirs, ours), ours.length]).toEqual([[], [], theirs.length]);
        };
        await untilPasses(`the same ${theirs.length} samples and exemplars`, compare, 5000);
      } finally {
        await Promise.all([tandem.stop(), direct.stop(), behind.stop()]);
      }
    },
  );
});
