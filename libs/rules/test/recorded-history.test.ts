import { expect, test } from '@jest/globals';
import { readSeries, readValues } from '@tandem/promql/notation';

import { evaluate, fill, memoryOf, planOf } from './prometheus/evaluate.ts';

const MINUTE = 60_000;

test('the history is correct after a rule has failed for longer than the window', () => {
  const rules = [
    { record: 'x:sum', expr: 'sum by (job) (x) * on () group_left () factor' },
    { record: 'x:count', expr: 'count_over_time(x:sum[2m])' },
  ];
  const group = planOf(JSON.stringify({ groups: [{ name: 'g', rules }] }));
  const values = {
    'x{job="a"}': '1x7',
    'x{job="b"}': '1 stale',
    'x{job="c"}': '_x5 1 stale',
    'factor{copy="1"}': '1x7',
    // The first rule fails while there are two factors.
    'factor{copy="2"}': '_ 1x3 stale',
  };
  const series = Object.entries(values).map(([name, text]) => ({
    labels: readSeries(name),
    samples: readValues(text, MINUTE),
  }));
  const sources = fill(group, series);
  const memory = memoryOf([group]);
  const counts = Array.from({ length: 8 }, (_, minute) => {
    memory.history.windows.sweep(() => minute * MINUTE);
    const [sum, count = ''] = evaluate(group, sources, minute * MINUTE, memory);
    const byJob =
      typeof count === 'string'
        ? [count]
        : [...count].map(([key, value]) => `${/job.(.)/u.exec(key)?.[1]} ${Number(value)}`);
    return [...(typeof sum === 'string' ? ['failed'] : []), ...byJob.sort()].join();
  });
  expect(counts).toEqual(['a 1,b 1', 'failed,a 1,b 1', 'failed', 'failed', 'failed', 'a 1,c 1', 'a 2,c 1', 'a 2']);
});
