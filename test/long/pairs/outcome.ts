import type { Samples } from '../../harness/data/samples.ts';
import { copyOf, markersOf, metricOf, readStored, requestsOf } from '../../harness/judge/store/copies.ts';
import { type Figures, figuresOf, type Measure } from '../../harness/judge/store/figures.ts';
import { passedByTracker, TRACKER_DEFAULTS } from '../../harness/judge/store/ha-tracker.ts';
import { judgeStore } from '../../harness/judge/store/judge.ts';
import { penalty } from '../../harness/judge/store/penalty.ts';
import { victoriaDedup } from '../../harness/judge/store/victoria-dedup.ts';
import { kindOf } from '../../harness/servers/clock-target.ts';
import { UPDATE_TIMEOUT_MS } from './plan.ts';
import type { PairRun } from './run.ts';
import type { Stage } from './setup.ts';

/** The allowed scrape jitter as a share of the interval. */
const TOLERANCE = 0.1;
const LEAST_TOLERANCE_MS = 300;
/** The allowed difference between a sample's timestamp and the time it was served, if clocks agree. */
const SERVED_SLACK_MS = 3000;

interface NamedFigures extends Figures {
  readonly name: string;
  /** The number of stored samples. Query-time deduplication stores both replicas. */
  readonly stored: number;
}

/** What one pair with one fault came to. */
export interface Outcome {
  readonly id: string;
  readonly fault: string;
  readonly interval: string;
  /** ISO 8601. */
  readonly measuredAt: string;
  readonly elected: string;
  readonly standby: string;
  readonly series: number;
  readonly seconds: number;
  readonly epoch: number;
  readonly requests: number;
  readonly findings: readonly string[];
  readonly copies: readonly NamedFigures[];
}

/** Judges the stored samples and runs the same requests through the other deduplication methods. */
export async function outcomeOf(stage: Stage, seen: PairRun): Promise<Outcome> {
  const { pair, fromMs, toMs, epoch } = seen;
  const { plan, recording, elected, standby } = pair;
  const measure = measureOf(seen);
  const { copy, markers } = await readStored(stage.store.url, plan.id);
  const replicas: readonly [Samples, Samples] = [
    copyOf(recording, requestsOf(recording, elected.name)),
    copyOf(recording, requestsOf(recording, standby.name)),
  ];
  const served = new Set(pair.target.servedAtMs);
  const wasServed = (seconds: number): boolean => served.has(pair.target.timeOf(seconds));
  const sentMarkers = markersOf(recording);
  const findings = judgeStore({
    stored: copy,
    markers,
    sentMarkers,
    replicas,
    measure,
    offsetMs: plan.offsetMs,
    wasServed,
  });
  findings.excuses.print(plan.id);
  const others = await othersOf(seen, replicas);
  return {
    id: plan.id,
    fault: plan.fault,
    interval: plan.interval.id,
    measuredAt: new Date().toISOString(),
    elected: elected.version,
    standby: standby.version,
    series: copy.size,
    seconds: Math.round((toMs - fromMs) / 1000),
    epoch,
    requests: recording.requests.length,
    findings: findings.lines,
    copies: [{ name: 'Tandem', copy, isQueried: false }, ...others].map(({ name, copy: of, isQueried }) => {
      const figures = figuresOf(of, measure);
      return { name, ...figures, stored: isQueried ? storedOf(replicas, measure) : figures.samples };
    }),
  };
}

interface NamedCopy {
  readonly name: string;
  readonly copy: Samples;
  /** True for query-time deduplication. */
  readonly isQueried: boolean;
}

function storedOf(replicas: readonly Samples[], measure: Measure): number {
  return replicas.reduce((sum, copy) => sum + figuresOf(copy, measure).samples, 0);
}

async function othersOf({ pair }: PairRun, replicas: readonly [Samples, Samples]): Promise<readonly NamedCopy[]> {
  const { plan, recording } = pair;
  const { intervalMs, failoverTimeoutMs } = plan.interval;
  const tracker = (updateMs: number, failoverMs: number): Samples =>
    copyOf(recording, passedByTracker(recording.requests, { updateMs, failoverMs }));
  const isCounter = (key: string): boolean => kindOf(metricOf(key)) !== 'gauge';
  const arrived = [
    { name: 'HA tracker, defaults', copy: tracker(TRACKER_DEFAULTS.updateMs, TRACKER_DEFAULTS.failoverMs) },
    { name: "HA tracker, Tandem's timeouts", copy: tracker(UPDATE_TIMEOUT_MS, failoverTimeoutMs) },
  ];
  const queried = [
    { name: 'VictoriaMetrics dedup', copy: await victoriaDedup(recording, plan.id, intervalMs) },
    { name: 'Thanos penalty', copy: penalty(replicas, () => false) },
    { name: 'Thanos penalty in rate()', copy: penalty(replicas, isCounter) },
  ];
  return [
    ...arrived.map((each) => ({ ...each, isQueried: false })),
    ...queried.map((each) => ({ ...each, isQueried: true })),
  ];
}

function measureOf({ pair, fromMs, toMs }: PairRun): Measure {
  const { plan, target } = pair;
  const { intervalMs } = plan.interval;
  const slackMs = Math.abs(plan.offsetMs) + SERVED_SLACK_MS;
  return {
    intervalMs,
    toleranceMs: Math.max(LEAST_TOLERANCE_MS, TOLERANCE * intervalMs),
    fromMs,
    toMs,
    resetsWithin: (before, after) => target.resetsWithin(before - slackMs, after + slackMs),
  };
}
