import { writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import { join } from 'node:path';

import { delay, launchTandem, type TandemPeer, tempDir, until } from '@tandem/testing';

import { bodyOf, postOrThrow } from '@tandem/system-tests/harness/load/write-request';
import { describeEnvironment, type Environment } from '@tandem/system-tests/harness/measure/machine';
import { table } from '@tandem/system-tests/harness/report/markdown';
import { launchNullSink, type NullSink } from '@tandem/system-tests/harness/servers/null-sink';
import { RULE_FILE } from '../run-tandem.ts';
import { Scrapes } from '../scrapes.ts';
import { EXPRESSION, mainThreadMs, METRIC, ruleFile } from './work.ts';

/** The longest that one kind of request has waited. */
interface Wait {
  readonly request: string;
  readonly clockMs: number;
  /** The work of the main thread in the meantime. A busy machine does not lengthen it. */
  readonly workMs: number;
}

interface Row {
  readonly series: number;
  readonly during: 'replay' | 'rule';
  readonly load: number;
  readonly waits: readonly Wait[];
}

/** The contents of `results/requests-beside-a-wide-rule.json`. */
export interface WaitsResult {
  readonly benchmark: 'rollup-waits';
  readonly environment: Environment;
  readonly rows: readonly Row[];
}

const INTERVAL_MS = 20_000;
const EVALUATIONS = 2;
const PROBE_MS = 50;
const TIMEOUT_MS = 300_000;
const PROBE = { metric: 'probe', cluster: 'probe', replica: 'a' };

const REQUESTS: Readonly<Record<string, (url: string) => Promise<void>>> = {
  write: (url) => postOrThrow(`${url}/api/v1/write`, bodyOf({ ...PROBE, timestampsMs: [Date.now()] })),
  page: (url) => get(`${url}/`),
  'health check': (url) => get(`${url}/-/healthy`),
};

/** Measures how long `tandem up` lets requests wait while it evaluates a wide rule and forwards the results. */
export async function benchWaits(counts: readonly number[], report: (line: string) => void): Promise<WaitsResult> {
  const rows: Row[] = [];
  for (const series of counts) {
    await run(new Scrapes('v1', { series, scrapeMs: 0, metric: METRIC }), (during, waits) => {
      report(`${series} series, ${during}: ${waits.map((wait) => `${wait.request} ${cellOf(wait)}`).join(', ')}`);
      rows.push({ series, during, load: loadavg()[0] ?? 0, waits });
    });
  }
  return { benchmark: 'rollup-waits', environment: { ...(await describeEnvironment()), pinned: false }, rows };
}

async function run(scrapes: Scrapes, add: (during: Row['during'], waits: readonly Wait[]) => void): Promise<void> {
  const { series } = scrapes.shape;
  const dir = tempDir('bench-waits');
  const file = join(dir.path, RULE_FILE);
  await writeFile(file, 'groups: []');
  const sink = await launchNullSink();
  const untilForwarded = (samples: number): Promise<unknown> =>
    until(async () => (await sink.counts()).samples >= samples, {
      what: `${samples} forwarded samples`,
      timeoutMs: TIMEOUT_MS,
      intervalMs: 500,
    });
  let peer: TandemPeer | undefined;
  try {
    peer = await launchTandem({ command: 'up', config: configOf(sink), dir: dir.path });
    // The scrape is delivered before the rule exists, so that all later work is the rule's.
    for (let body = 0; body < scrapes.bodies; body++) {
      await postOrThrow(`${peer.url}/api/v1/write`, scrapes.body(body, 0, Date.now()).value);
    }
    await untilForwarded(series);
    await writeFile(file, ruleFile(INTERVAL_MS));
    // Unlike a reload, a restart begins to evaluate at once, and has every service read the log again.
    await peer.stop();
    peer = await launchTandem({ command: 'up', config: configOf(sink), dir: dir.path });
    // A sample of the same sender comes through only once dedup has replayed its partition.
    await postOrThrow(`${peer.url}/api/v1/write`, scrapes.body(0, 1, Date.now()).value);
    const delivered = series + series / scrapes.bodies;
    add('replay', await probeDuring(peer, untilForwarded(delivered)));
    add('rule', await probeDuring(peer, untilForwarded(delivered + EVALUATIONS * series)));
  } finally {
    await peer?.stop();
    await sink.stop();
    await dir.remove();
  }
}

function configOf({ writeUrl }: NullSink): string {
  const relabeling = [
    { action: 'drop', source_labels: ['__name__'], regex: PROBE.metric },
    { source_labels: ['namespace', 'pod'], regex: '(.+);(.+)', target_label: 'workload', replacement: '$1/$2' },
  ];
  return JSON.stringify({
    storage: { path: 'data' },
    dedup: { watermark_delay: '10s', watermark_patience: '10s' },
    rollup: { rule_files: [RULE_FILE] },
    forward: { targets: [{ name: 'sink', url: writeUrl, write_relabel_configs: relabeling }] },
  });
}

async function probeDuring({ url, process: { pid } }: TandemPeer, work: Promise<unknown>): Promise<readonly Wait[]> {
  const done = new AbortController();
  const probe = async ([request, send]: [string, (url: string) => Promise<void>]): Promise<Wait> => {
    // The first request of a kind loads code on both sides.
    await send(url);
    const longest = { request, clockMs: 0, workMs: 0 };
    while (!done.signal.aborted) {
      const before = { workMs: mainThreadMs(pid), clockMs: performance.now() };
      await send(url);
      longest.clockMs = Math.max(longest.clockMs, performance.now() - before.clockMs);
      longest.workMs = Math.max(longest.workMs, mainThreadMs(pid) - before.workMs);
      await delay(PROBE_MS);
    }
    return longest;
  };
  const [waits] = await Promise.all([
    Promise.all(Object.entries(REQUESTS).map(probe)),
    work.finally(() => done.abort()),
  ]);
  return waits;
}

async function get(url: string): Promise<void> {
  const response = await fetch(url);
  await response.arrayBuffer();
  if (!response.ok) throw new Error(`cannot get ${url}: ${response.status}`);
}

export function renderWaits({ rows }: WaitsResult): readonly string[] {
  return [
    `\`npm run bench -- rollup --parts=waits\` restarts \`tandem up\` with a scrape in its log and the rule
\`${EXPRESSION}\`. The replay lasts from the start until a new sample is forwarded. The rule is then recorded
${EVALUATIONS} times, and forward relabels and sends the results. The table has the longest wait of each request in ms, and in
brackets the most that the main thread worked during one.`,
    table(
      ['series, work', ...Object.keys(REQUESTS), 'load average'],
      rows.map(({ series, during, load, waits }) => [`${series}, ${during}`, ...waits.map(cellOf), load.toFixed(0)]),
    ),
  ];
}

function cellOf({ clockMs, workMs }: Wait): string {
  return `${clockMs.toFixed(0)} (${workMs.toFixed(0)})`;
}
