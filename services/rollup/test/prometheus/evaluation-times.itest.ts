import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchPrometheus, prometheus3, type PrometheusPeer, tempDir, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { prometheusOffsetOf } from '../../src/rule-files/prometheus-offset.ts';
import { readRuleFile } from '../../src/rule-files/read-rule-file.ts';

const INTERVALS = ['700ms', '1300ms', '1900ms', '2300ms'];

const describeWith = await requires(prometheus3);

describeWith('groups are evaluated when a running Prometheus evaluates them', () => {
  const dir = tempDir('evaluation-times');
  const file = path.join(dir.path, 'rules.yml');
  const text = JSON.stringify({
    groups: INTERVALS.map((interval, index) => ({
      name: `each ${interval}`,
      interval,
      rules: [{ record: `recorded_${index}`, expr: 'vector(1)' }],
    })),
  });
  let prometheus: PrometheusPeer;

  beforeAll(async () => {
    writeFileSync(file, text);
    prometheus = await launchPrometheus({ config: JSON.stringify({ rule_files: [file] }) });
  });
  afterAll(async () => {
    await prometheus.stop();
    await dir.remove();
  });

  test.each(INTERVALS.map((interval, index) => [interval, index] as const))('every %s', async (_, index) => {
    const read = readRuleFile(text, file, { intervalMs: 60_000, queryOffsetMs: 0 });
    const group = read.ok ? read.groups[index] : undefined;
    if (group === undefined) throw new Error('is not read');
    const recorded = (): Promise<readonly number[]> => timesOf(prometheus, `recorded_${index}`);
    await until(async () => (await recorded()).length > 2, { what: 'three evaluations' });
    const offsets = (await recorded()).map((timeMs) => timeMs % group.intervalMs);
    expect(offsets).toEqual(offsets.map(() => prometheusOffsetOf(group)));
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
