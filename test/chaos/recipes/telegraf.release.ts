// Runs the configuration of docs/samples/senders.md, with other addresses, shorter times and a smaller batch.
import { writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { acquireBinary, launch, type LaunchedProcess, launchTandem, program, tempDir, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { REPLICA_LABEL, type Sample, seriesKey } from '../../harness/data/samples.ts';
import { LoopbackServer, serveMetrics } from '../../harness/servers/loopback-server.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { clusterStatus, metric, untilElected, untilSeen } from '../../harness/stage/tandem-api.ts';
import { stoppedAfterAll } from '../stopped-after-all.ts';
import { documentedFile } from './documented-file.ts';
import { TELEGRAF } from './telegraf-build.ts';

const CLUSTER = 'team1';
const INTERVAL_MS = 3000;
/** Every scrape is cut within the histogram, where `inputs.prometheus` would lead to a `_sum` and a `_count` of zero. */
const BATCH_SIZE = 4;
const FAILOVER = 'dedup: { update_timeout: 1s, update_timeout_jitter: 0s, failover_timeout: 8s }';

/** Each series grows by this much in an interval. */
const SERIES: readonly (readonly [name: string, le: string | undefined, growth: number])[] = [
  ['requests_total', undefined, 7],
  ['wait_seconds_bucket', '0.1', 1],
  ['wait_seconds_bucket', '0.5', 2],
  ['wait_seconds_bucket', '1', 3],
  ['wait_seconds_bucket', '5', 4],
  ['wait_seconds_bucket', '+Inf', 5],
  ['wait_seconds_sum', undefined, 9],
  ['wait_seconds_count', undefined, 5],
];
const TYPES = ['# TYPE requests_total counter', '# TYPE wait_seconds histogram'];
/** Tandem answers 400 to a request with this series. */
const REFUSED = `refused{text="${'x'.repeat(5000)}"} 1`;

/** Its values tell in which interval it was scraped. */
class Application extends LoopbackServer {
  protected handle(_request: IncomingMessage, response: ServerResponse): undefined {
    const intervals = Math.floor(Date.now() / INTERVAL_MS);
    const lines = SERIES.map(([name, le, growth]) => `${name}${le ? `{le="${le}"}` : ''} ${growth * intervals}`);
    serveMetrics(response, [...TYPES, ...lines, REFUSED, ''].join('\n'));
  }
}

const describeWith = await requires(program(TELEGRAF));

describeWith('a pair of Telegrafs', () => {
  const folder = tempDir('telegraf');
  const started = stoppedAfterAll();
  started({ stop: () => folder.remove() });

  const launchTelegraf = async (replica: string, target: string, tandem: string): Promise<LaunchedProcess> => {
    const file = join(folder.path, `${replica}.conf`);
    const config = documentedFile('samples/senders.md', 'telegraf.conf', {
      '__replica__ = "a"': `__replica__ = "${replica}"`,
      '[agent]': `[agent]\nhostname = "${replica}"\nmetric_batch_size = ${BATCH_SIZE}`,
      '"1s"': `"${INTERVAL_MS / 10}ms"`,
      '"10s"': `"${INTERVAL_MS}ms"`,
      'http://app:8080': target,
      'http://tandem:9460': tandem,
    });
    await writeFile(file, config);
    const command = await acquireBinary(TELEGRAF);
    const telegraf = started(await launch({ name: `telegraf-${replica}`, command, args: ['--config', file] }));
    await untilSeen(tandem, CLUSTER, replica);
    return telegraf;
  };

  test('delivers a counter and a histogram once and without a gap, although the elected one is killed', async () => {
    const application = started(await new Application().start());
    const store = started(await new Recorder().start());
    const tandem = started(await launchTandem({ command: 'up', config: `${FAILOVER}\n${forwardTo({ store })}` }));
    const [a, b] = await settleAll([
      launchTelegraf('a', application.url, tandem.url),
      launchTelegraf('b', application.url, tandem.url),
    ]);
    const url = `${application.url}/metrics`;
    const stored = (name: string, le: string | undefined): readonly Sample[] =>
      store.samples(CLUSTER).get(seriesKey({ __name__: name, url, ...(le && { le }) })) ?? [];
    const untilStored = async (timeMs: number): Promise<void> => {
      await until(
        () => SERIES.every(([name, le]) => stored(name, le).some(({ timestampMs }) => timestampMs >= timeMs)),
        {
          what: `all series up to ${timeMs} in the store`,
        },
      );
    };
    await untilStored(Date.now() + 2 * INTERVAL_MS);

    const isA = (await clusterStatus(tandem.url, CLUSTER))?.elected?.replica === 'a';
    await (isA ? a : b).kill();
    await untilElected(tandem.url, CLUSTER, isA ? 'b' : 'a');
    await untilStored(Date.now() + INTERVAL_MS);

    for (const [name, le, growth] of SERIES) {
      const samples = stored(name, le);
      const first = (samples[0]?.value ?? NaN) / growth;
      const steps = samples.map(({ value }) => value / growth - first);
      expect({ name, le, steps }).toEqual({ name, le, steps: samples.map((_, step) => step) });
    }
    expect(store.samples(CLUSTER).size).toBe(SERIES.length);
    expect([store.disorder, store.labels.includes(REPLICA_LABEL)]).toEqual([[], false]);
    expect(await metric(tandem.url, 'tandem_ingest_dropped_samples_total')).toBeGreaterThan(0);
  });
});
