import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { delay, launchPrometheus, launchVmagent, type Peer, tempDir, until } from '@tandem/testing';

import { anonymousMemoryOf, cpuOf, cpuSeconds } from '@tandem/system-tests/harness/measure/process-usage';
import { BodyRecorder } from '@tandem/system-tests/harness/servers/recorder';
import { queryMatrix } from '@tandem/system-tests/harness/stage/query';
import { Feed, MAX_LAG_SCRAPES } from './feed.ts';
import { type Expected, expectValues, type RecordedValue, valuesIn } from './recorded.ts';
import { type RateRule, ruleFile, rulesOf, type RuleTimes, streamAggregation } from './rules.ts';
import type { Scrapes } from './scrapes.ts';

const PEERS = ['vmagent', 'prometheus'] as const;

export type RollupPeerId = (typeof PEERS)[number];

export interface PeerRun {
  readonly peer: RollupPeerId;
  readonly rules: number;
  readonly samples: number;
  /** Idle CPU use is subtracted. */
  readonly cpuSeconds: number;
  /** Anonymous memory of the process at the end. */
  readonly memoryBytes: number;
}

interface PeersOptions {
  readonly scrapes: Scrapes;
  readonly times: RuleTimes;
  /** The rule counts to measure. */
  readonly rules: readonly number[];
  readonly intervals: number;
  readonly report: (line: string) => void;
}

const RULE_FILE = 'rules.json';
const SINK = 'vmagent';
const IDLE_MS = 10_000;

/** Feeds vmagent and Prometheus the same samples in real time, with a growing number of rules. */
export async function runPeers(options: PeersOptions): Promise<{
  readonly versions: Readonly<Record<RollupPeerId, string>>;
  readonly runs: readonly PeerRun[];
}> {
  const dir = tempDir('bench-rollup-peers');
  const recorder = await new BodyRecorder().start();
  const peers: Peer[] = [];
  try {
    await writeRules(dir.path, [], options);
    const prometheus = await launchPrometheus({
      config: JSON.stringify({ rule_files: [join(dir.path, RULE_FILE)] }),
      flags: ['--web.enable-remote-write-receiver'],
    });
    peers.push(prometheus);
    const vmagent = await launchVmagent({
      remoteWriteUrls: [`${recorder.url}/${SINK}`],
      flags: [
        `-remoteWrite.streamAggr.config=${join(dir.path, 'aggregation.json')}`,
        '-remoteWrite.streamAggr.dropInput',
        '-remoteWrite.forcePromProto',
      ],
    });
    peers.push(vmagent);
    const runs = await measureAll({ prometheus, vmagent, recorder, dir: dir.path }, options);
    return { versions: { prometheus: prometheus.version, vmagent: vmagent.version }, runs };
  } finally {
    for (const peer of peers) await peer.stop();
    await recorder.stop();
    await dir.remove();
  }
}

interface Running {
  readonly prometheus: Peer;
  readonly vmagent: Peer;
  readonly recorder: BodyRecorder;
  readonly dir: string;
}

async function measureAll(running: Running, options: PeersOptions): Promise<readonly PeerRun[]> {
  const { scrapes, times, rules, intervals } = options;
  // The expected values are cached first, because computing them would stall the feed.
  for (const rule of rulesOf(Math.max(...rules), times)) scrapes.valuesOf(rule);
  const idle = await readCpu(running);
  await delay(IDLE_MS);
  const idleSeconds = differences(idle, await readCpu(running));
  const urls = PEERS.map((peer) => `${running[peer].url}/api/v1/write`);
  // The feed starts in the past, so that the first rules find full windows.
  const feed = new Feed(scrapes, nextInterval(times, Date.now()) - times.rangeMs - offsetOf(scrapes), urls);
  await feed.untilOnTime();
  const runs: PeerRun[] = [];
  for (const count of rules) {
    const ofCount = await measure(running, feed, rulesOf(count, times), options);
    for (const [index, run] of ofCount.entries()) {
      const idling = ((idleSeconds[index] ?? 0) * intervals * times.intervalMs) / IDLE_MS;
      runs.push({ ...run, cpuSeconds: run.cpuSeconds - idling });
      const perMillion = ((run.cpuSeconds - idling) / run.samples) * 1e6;
      options.report(`${run.peer}, ${count} rules: ${perMillion.toFixed(2)} CPU s per million samples`);
    }
  }
  await feed.stop();
  return runs;
}

/** Loads the rules and measures from the start of the next interval. */
async function measure(
  running: Running,
  feed: Feed,
  rules: readonly RateRule[],
  { scrapes, times, intervals }: PeersOptions,
): Promise<readonly PeerRun[]> {
  await writeRules(running.dir, rules, { scrapes, times });
  for (const peer of PEERS) await reload(running[peer].url);
  const fromMs = nextInterval(times, Date.now());
  const toMs = fromMs + intervals * times.intervalMs;
  // No samples arrive within this margin of an interval boundary, and the flush is over by then.
  const marginMs = scrapes.shape.scrapeMs * 0.15;
  await feed.waitUntil(fromMs + marginMs);
  const before = await readCpu(running);
  await feed.waitUntil(toMs + marginMs);
  const seconds = differences(before, await readCpu(running));
  const memory = await Promise.all(PEERS.map((peer) => anonymousMemoryOf(running[peer].process.pid)));
  const expected = { scrapes, evaluations: intervals, withinMs: times.intervalMs };
  const named = (name: 'record' | 'output'): Expected['rules'] => rules.map((rule) => ({ name: rule[name], rule }));
  const ofVmagent = (): readonly RecordedValue[] => valuesIn(running.recorder.bodies(SINK), fromMs + 1, toMs);
  await untilCorrect('vmagent', ofVmagent, { ...expected, rules: named('output') });
  const ofPrometheus = (): Promise<readonly RecordedValue[]> =>
    recordedBy(running.prometheus, toMs - fromMs, toMs - offsetOf(scrapes));
  if (rules.length > 0) await untilCorrect('prometheus', ofPrometheus, { ...expected, rules: named('record') });
  const samples = (scrapes.shape.series * (toMs - fromMs)) / scrapes.shape.scrapeMs;
  return PEERS.map((peer, index) => ({
    peer,
    rules: rules.length,
    samples,
    cpuSeconds: seconds[index] ?? NaN,
    memoryBytes: memory[index] ?? NaN,
  }));
}

function readCpu(running: Running): Promise<readonly number[]> {
  return Promise.all(PEERS.map(async (peer) => cpuSeconds(await cpuOf(running[peer].process.pid))));
}

function differences(before: readonly number[], after: readonly number[]): readonly number[] {
  return after.map((value, index) => value - (before[index] ?? NaN));
}

function nextInterval({ intervalMs }: RuleTimes, afterMs: number): number {
  return Math.ceil(afterMs / intervalMs) * intervalMs;
}

/** Returns Prometheus' query offset, which allows for late samples. */
function offsetOf({ shape }: Scrapes): number {
  return MAX_LAG_SCRAPES * shape.scrapeMs;
}

async function writeRules(
  dir: string,
  rules: readonly RateRule[],
  { scrapes, times }: Pick<PeersOptions, 'scrapes' | 'times'>,
): Promise<void> {
  await writeFile(join(dir, RULE_FILE), ruleFile(rules, times, offsetOf(scrapes)));
  await writeFile(join(dir, 'aggregation.json'), streamAggregation(rules, times));
}

async function reload(url: string): Promise<void> {
  const response = await fetch(`${url}/-/reload`, { method: 'POST' });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} cannot read its rules: ${text.trim()}`);
}

async function recordedBy({ url }: Peer, rangeMs: number, toMs: number): Promise<readonly RecordedValue[]> {
  const result = await queryMatrix(url, `{__name__=~".+:rate"}[${rangeMs}ms]`, toMs);
  return result.flatMap(({ metric: { __name__: name = '', ...labels }, values }) =>
    values.map(([, value]) => ({ name, labels, value: Number(value) })),
  );
}

/** Retries, because the last values may still be in flight. */
async function untilCorrect(
  peer: RollupPeerId,
  recorded: () => readonly RecordedValue[] | Promise<readonly RecordedValue[]>,
  expected: Expected & { readonly withinMs: number },
): Promise<void> {
  const isRight = async (): Promise<boolean> => {
    expectValues(peer, await recorded(), expected);
    return true;
  };
  await until(isRight, { what: `everything ${peer} records`, timeoutMs: expected.withinMs, intervalMs: 1000 });
}
