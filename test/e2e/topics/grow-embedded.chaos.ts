import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { launchTandem, type TandemPeer, tempDir, testCases, until } from '@tandem/testing';

import type { Sample } from '../../harness/data/samples.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { describeGrowth } from './grow-scenario.ts';

/** The rule's window is longer than repartitioning takes. */
const WINDOW_S = 20;

/** The second log has fewer partitions for the results of rules than for samples from its start. */
const GROWTHS = [
  { from: 4, to: 12 },
  { from: 9, to: 18 },
];

describe.each(testCases(1, GROWTHS))(
  'growing tandem up from $from to $to partitions, on the embedded log',
  ({ from, to }) => {
    const target = new Recorder();
    const folder = tempDir('e2e-grow');
    let tandem: TandemPeer;
    beforeAll(async () => {
      await target.start();
      const rules = join(folder.path, 'rules.yml');
      const count = { record: 'steady:count', expr: 'count(steady)' };
      const samples = { record: 'steady:samples', expr: `sum by (cluster) (count_over_time(steady[${WINDOW_S}s]))` };
      await writeFile(rules, JSON.stringify({ groups: [{ name: 'steady', rules: [count, samples] }] }));
      tandem = await launchTandem({
        command: 'up',
        config: `
stream: { partitions: ${from} }
dedup: { failover_timeout: 8s, update_timeout: 1s, update_timeout_jitter: 0s, watermark_delay: 10s, watermark_patience: 15s }
rollup: { rule_files: ["${rules}"], evaluation_interval: 1s, query_offset: 5s }
${forwardTo({ recorder: target })}
`,
      });
    });
    afterAll(async () => {
      await tandem.stop();
      await target.stop();
      await folder.remove();
    });

    describeGrowth(to, () => ({
      ingestUrl: tandem.url,
      dedupUrl: tandem.url,
      configFile: 'up.yaml',
      folder: tandem.dir,
      target,
    }));

    test('rules record each evaluation once, over exactly the forwarded samples', async () => {
      const recorded = (name: string, cluster: string): readonly Sample[] =>
        target.samples(cluster).get(JSON.stringify({ __name__: name })) ?? [];
      const steady = target.samples('c0').get(JSON.stringify({ __name__: 'steady' })) ?? [];
      const lastMs = Math.floor((steady.at(-1)?.timestampMs ?? 0) / 1000) * 1000;
      await until(() => (recorded('steady:samples', 'c0').at(-1)?.timestampMs ?? 0) >= lastMs, {
        what: 'the last evaluation',
      });
      for (const cluster of ['c0', 'c1', 'c2', 'c3', 'c4', 'c5', 'c6', 'c7']) {
        const samples = target.samples(cluster).get(JSON.stringify({ __name__: 'steady' })) ?? [];
        const evaluations = recorded('steady:samples', cluster).filter(({ timestampMs }) => timestampMs <= lastMs);
        const expected = evaluations.map(({ timestampMs }) => ({
          timestampMs,
          value: samples.filter(
            (one) => one.timestampMs > timestampMs - WINDOW_S * 1000 && one.timestampMs <= timestampMs,
          ).length,
        }));
        expect(evaluations).toEqual(expected);
        const gaps = evaluations.filter(
          ({ timestampMs }, i) => timestampMs - (evaluations[i - 1]?.timestampMs ?? timestampMs) > 1000,
        );
        expect(gaps).toEqual([]);
      }
      const counts = recorded('steady:count', '').map(({ value }) => value);
      expect(counts.at(-1)).toBe(10);
      // The count rises as clusters appear and never falls.
      expect(counts).toEqual(counts.toSorted((a, b) => a - b));
      expect(target.disorder).toEqual([]);
    });
  },
);
