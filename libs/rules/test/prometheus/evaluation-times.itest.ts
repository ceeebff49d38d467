import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { describe, expect, test } from '@jest/globals';
import { launchPrometheus, prometheus3, type PrometheusPeer, tempDir, until } from '@tandem/testing';
import { onDemand, peerAnswers } from '@tandem/testing/suites';

import { prometheusOffsetOf } from '../../src/files/prometheus-offset.ts';
import { readRuleFile } from '../../src/files/read-rule-file.ts';

const INTERVALS = ['700ms', '1300ms', '1900ms', '2300ms'];
/** The times depend on the file's path. Prometheus runs in a temporary folder, which always has this name for it. */
const FILE = '/proc/self/cwd/rules.yml';

const answers = await peerAnswers(import.meta.url, prometheus3);

describe('groups are evaluated when a running Prometheus evaluates them', () => {
  const text = JSON.stringify({
    groups: INTERVALS.map((interval, index) => ({
      name: `each ${interval}`,
      interval,
      rules: [{ record: `recorded_${index}`, expr: 'vector(1)' }],
    })),
  });
  const prometheus = onDemand(() => {
    const dir = tempDir('evaluation-times').path;
    writeFileSync(path.join(dir, path.basename(FILE)), text);
    return launchPrometheus({ dir, config: JSON.stringify({ rule_files: [FILE] }) });
  });

  test.each(INTERVALS.map((interval, index) => [interval, index] as const))('every %s', async (_, index) => {
    const read = readRuleFile(text, FILE, { intervalMs: 60_000, queryOffsetMs: 0 });
    const group = read.ok ? read.groups[index] : undefined;
    if (group === undefined) throw new Error('is not read');
    const offsets = await answers.ask([FILE, text, index], async () => {
      const recorded = async (): Promise<readonly number[]> => timesOf(await prometheus(), `recorded_${index}`);
      await until(async () => (await recorded()).length > 2, { what: 'three evaluations' });
      return [...new Set((await recorded()).map((timeMs) => timeMs % group.intervalMs))];
    });
    expect(offsets).toEqual([prometheusOffsetOf(group)]);
  });
});

/** Returns the timestamps of a recorded metric, Unix ms. */
async function timesOf({ url }: PrometheusPeer, metric: string): Promise<readonly number[]> {
  const response = await fetch(`${url}/api/v1/query?query=${metric}[1m]`);
  const { data } = (await response.json()) as {
    readonly data: { readonly result: readonly { readonly values: readonly [seconds: number, value: string][] }[] };
  };
  return data.result.flatMap(({ values }) => values.map(([seconds]) => Math.round(seconds * 1000)));
}
