import { readTopic } from '@tandem/admin/read-topic';
import { type LabelSet, type Matcher, matchesAll } from '@tandem/alertmanager';
import { LogError, type LogRecord, type RecordReader } from '@tandem/log';
import { alertGroupRecord, alertRecord, type NotificationDecision } from '@tandem/records';

import { compareDecisions, readDecisions, targetOf } from './read-decisions.ts';

export interface WhyQuery {
  /** A single alert must satisfy all matchers. */
  readonly matchers: readonly Matcher[];
  /** Unix ms. */
  readonly timeMs: number;
  /** Decisions within this many ms of `timeMs` are shown. */
  readonly windowMs: number;
  readonly cluster: string | undefined;
}

interface WhyTopics {
  readonly notifications: string;
  readonly alerts: string;
}

/** The decisions for one group and integration around the queried time. */
export interface TargetWhy {
  /** `receiver/integration/index`, or the receiver. */
  readonly target: string;
  readonly groupKey: string;
  /** Each instance's last decision up to the queried time, newest first. */
  readonly before: readonly NotificationDecision[];
  /** The decisions in the window, oldest first. */
  readonly around: readonly NotificationDecision[];
  /** The first decision after the queried time. */
  readonly next: NotificationDecision | undefined;
  /** The group's ticks on either side of the queried time, inferred from the decisions, Unix ms. */
  readonly ticks: { readonly beforeMs: number; readonly afterMs: number };
}

export interface Why {
  readonly targets: readonly TargetWhy[];
  /** The number of decisions per instance in the window, across all groups. */
  readonly active: ReadonlyMap<string, number>;
  /** The latest state of the matching alerts. It is read only if there are no decisions. */
  readonly alerts: readonly AlertInLog[];
  readonly unreadable: number;
  /** The number of older decisions that were left out because of the limit. */
  readonly cut: number;
}

/** A repeated decision is written only every four hours. The extra hour allows for delays. */
const LOOKBACK_MS = 5 * 3_600_000;
const MAX_DECISIONS = 1_000_000;

/** Reads the decisions about the matching alerts around a time or, if there are none, clues as to why. */
export async function findWhy(
  reader: RecordReader,
  topics: WhyTopics,
  query: WhyQuery,
  limit = MAX_DECISIONS,
): Promise<Why> {
  const { timeMs, windowMs, cluster, matchers } = query;
  const filter = { sinceMs: timeMs - Math.max(LOOKBACK_MS, windowMs), untilMs: timeMs + windowMs + 1 };
  const active = new Map<string, number>();
  const result = await readDecisions(reader, topics.notifications, {
    filter: { ...filter, alert: matchers },
    cluster,
    limit,
  });
  const targets = [...Map.groupBy(result.decisions, receiverKey).values()].flatMap((decisions) =>
    groupByTarget(decisions).map((group) => targetWhy(group, query)),
  );
  if (targets.length > 0) return { targets, active, alerts: [], unreadable: result.unreadable, cut: result.cut };
  const others = await readDecisions(reader, topics.notifications, {
    filter: { ...filter, sinceMs: timeMs - windowMs },
    cluster,
    limit,
  });
  for (const { instance } of others.decisions) active.set(instance, (active.get(instance) ?? 0) + 1);
  const alerts = await readAlerts(reader, topics.alerts, matchers);
  return { targets, active, alerts, unreadable: result.unreadable, cut: result.cut };
}

function receiverKey({ cluster, groupKey, receiver }: NotificationDecision): string {
  return JSON.stringify([cluster, groupKey, receiver]);
}

/** Groups a receiver's decisions by integration. Decisions for the whole receiver appear in every group. */
function groupByTarget(decisions: readonly NotificationDecision[]): readonly (readonly NotificationDecision[])[] {
  const receiverWide = decisions.filter(({ integration }) => integration === null);
  const byTarget = Map.groupBy(
    decisions.filter(({ integration }) => integration !== null),
    targetOf,
  );
  if (byTarget.size === 0) return [receiverWide];
  return [...byTarget.values()].map((group) => [...receiverWide, ...group].toSorted(compareDecisions));
}

function targetWhy(decisions: readonly NotificationDecision[], { timeMs, windowMs }: WhyQuery): TargetWhy {
  const until = decisions.filter(({ decidedAtMs }) => decidedAtMs <= timeMs);
  const byInstance = Map.groupBy(until, ({ instance }) => instance);
  const before = [...byInstance.values()].flatMap((group) => group.at(-1) ?? []);
  const newest = decisions.find(({ decidedAtMs }) => decidedAtMs > timeMs) ?? decisions.at(-1);
  const named = decisions.find(({ integration }) => integration !== null) ?? newest;
  return {
    target: named === undefined ? '' : targetOf(named),
    groupKey: named?.groupKey ?? '',
    before: before.toSorted((a, b) => b.decidedAtMs - a.decidedAtMs),
    around: decisions.filter(({ decidedAtMs }) => decidedAtMs >= timeMs - windowMs),
    next: decisions.find(({ decidedAtMs }) => decidedAtMs > timeMs),
    ticks: ticksAround(newest, timeMs),
  };
}

/** Ticks are a group_interval apart. */
function ticksAround(decision: NotificationDecision | undefined, timeMs: number): TargetWhy['ticks'] {
  const { tickMs = 0, groupIntervalMs = 1 } = decision ?? {};
  const intervalMs = Math.max(1, groupIntervalMs);
  const beforeMs = tickMs + Math.floor((timeMs - tickMs) / intervalMs) * intervalMs;
  return { beforeMs, afterMs: beforeMs + intervalMs };
}

/** An alert's latest state in the log. Times are Unix ms. */
export interface AlertInLog {
  readonly labels: LabelSet;
  readonly startsAtMs: number;
  readonly endsAtMs: number;
  readonly updatedAtMs: number;
  readonly receivedBy: string;
}

/** Reads the latest state of the matching alerts. Returns an empty list if the topic does not exist. */
async function readAlerts(
  reader: RecordReader,
  topic: string,
  matchers: readonly Matcher[],
): Promise<readonly AlertInLog[]> {
  const byKey = new Map<string, AlertInLog>();
  const decoder = new TextDecoder();
  const apply = (record: LogRecord): void => {
    const key = decoder.decode(record.key ?? undefined);
    byKey.delete(key);
    if (record.value === null || alertGroupRecord.is(record.headers)) return;
    const decoded = alertRecord.decode(record);
    if (!decoded.ok) return;
    const labels = new Map(Object.entries(decoded.value.labels));
    if (matchesAll(matchers, labels)) byKey.set(key, { ...decoded.value, labels });
  };
  try {
    await readTopic(reader, { topic, apply });
  } catch (error) {
    if (!(error instanceof LogError) || error.reason !== 'unknown-topic') throw error;
  }
  return [...byKey.values()].toSorted((a, b) => a.startsAtMs - b.startsAtMs);
}
