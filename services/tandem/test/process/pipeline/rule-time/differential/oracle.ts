// Asks promtool what Prometheus records from the raw series.
import { runPromtoolOn } from '@tandem/testing';

import type { Points } from '../stage.ts';
import { withOwnIntervals } from './own-intervals.ts';
import { INTERVAL, type RuleFile } from './rules.ts';
import { END } from './world.ts';

const RESULTS = '{__name__=~"fleet_.*|own_.*"} or ALERTS{alertstate="firing"}';

/**
 * Returns the recorded series and the firing alerts. A name is the label values, joined by spaces.
 *
 * @param raw the series by their metric, cluster and instance
 */
export async function askPrometheus(
  raw: ReadonlyMap<string, Points>,
  { groups }: RuleFile,
): Promise<ReadonlyMap<string, Points>> {
  const input_series = Array.from(raw, ([name, points]) => {
    const [metric, cluster, instance] = name.split(' ');
    const values = Array.from({ length: END + 1 }, (_, at) => String(points.get(at) ?? '_').replace('NaN', 'stale'));
    return { series: `${metric}{cluster="${cluster}",instance="${instance}"}`, values: values.join(' ') };
  });
  // promtool prints what it finds in place of the expected samples, of which there are none.
  const promql_expr_test = Array.from({ length: END / INTERVAL + 1 }, (_, tick) => ({
    expr: RESULTS,
    eval_time: `${tick * INTERVAL}s`,
  }));
  const test = {
    rule_files: ['rules.yml'],
    evaluation_interval: `${INTERVAL}s`,
    group_eval_order: groups.map(({ name }) => name),
    tests: [{ interval: '1s', input_series, promql_expr_test }],
  };
  const files = { 'rules.yml': JSON.stringify({ groups: withOwnIntervals(groups) }), 'test.yml': JSON.stringify(test) };
  const { output } = await runPromtoolOn(files, 'test', 'rules', 'test.yml');
  const results = resultsIn(output);
  if (results.size === 0) throw new Error(`promtool has found no results:\n${output}`);
  return results;
}

function resultsIn(output: string): ReadonlyMap<string, Points> {
  const all = new Map<string, Points>();
  const answers = output.matchAll(/time: (?:(\d+)m)?(?:(\d+)s)?,\s+exp: nil\s+got: (.*)/gu);
  for (const [, minutes = '0', seconds = '0', samples = ''] of answers) {
    for (const [, labels = '', value] of samples.matchAll(/\{(.*?)\} ([^,]+)/gu)) {
      const name = Array.from(labels.matchAll(/="(.*?)"/gu), ([, text]) => text).join(' ');
      const points = all.get(name) ?? new Map<number, number>();
      all.set(name, points.set(60 * Number(minutes) + Number(seconds), Number(value)));
    }
  }
  return all;
}
