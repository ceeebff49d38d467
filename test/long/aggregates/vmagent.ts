import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { launchVmagent, tempDir, vmagent150 } from '@tandem/testing';

import { type Plan, WITHOUT } from '../../e2e/forward/aggregates/plan.ts';
import type { Rival } from '../../e2e/forward/aggregates/stage.ts';
import { REPLICA_LABEL } from '../../harness/data/samples.ts';

const COUNTERS = '.+_(total|sum|count|bucket)';

/**
 * Returns vmagent's stream aggregation in two set-ups. Without windows it takes samples by their arrival, so it counts a
 * backlog late. With them, as its manual advises for histograms, it goes by their timestamps.
 */
export function vmagents({ scrapeMs, commonMs }: Plan): readonly Rival[] {
  const interval = `${commonMs}ms`;
  const shared = { interval, without: WITHOUT, drop_input_labels: [REPLICA_LABEL], keep_metric_names: true };
  // The state of a series must outlast the senders' backlog.
  const counters = {
    match: `{job="web",__name__=~"${COUNTERS}"}`,
    outputs: ['total_prometheus'],
    staleness_interval: '5m',
  };
  // One sample of each series in an interval makes this the sum of the gauges.
  const gauges = { match: `{job="web",__name__!~"${COUNTERS}",quantile=""}`, outputs: ['sum_samples'] };
  return [
    vmagent('vmagent', [
      { ...shared, ...counters, dedup_interval: `${scrapeMs}ms` },
      { ...shared, ...gauges, dedup_interval: interval },
    ]),
    vmagent(
      'vmagent with windows',
      [counters, gauges].map((each) => ({ ...shared, ...each, dedup_interval: interval, enable_windows: true })),
    ),
  ];
}

function vmagent(name: string, aggregations: readonly object[]): Rival {
  const launch: Rival['launch'] = async (writeUrl) => {
    await vmagent150.acquire();
    const folder = tempDir('stream-aggregation');
    const file = join(folder.path, 'aggregations.yml');
    await writeFile(file, JSON.stringify(aggregations));
    const flags = [`-streamAggr.config=${file}`, '-streamAggr.dropInput', '-remoteWrite.forcePromProto'];
    const peer = await launchVmagent({ name, dir: folder.path, remoteWriteUrls: [writeUrl], flags });
    return { ...peer, stop: () => peer.stop().then(() => folder.remove()) };
  };
  return { name, launch };
}
