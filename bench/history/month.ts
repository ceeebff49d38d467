import { createHash } from 'node:crypto';

import type { OutgoingRecord } from '@tandem/log';
import { type NotificationDecision, notificationDecisionRecord } from '@tandem/records';

/** The history of a three-instance cluster whose groups fire continuously. */
export interface MonthShape {
  readonly days: number;
  readonly groups: number;
  readonly alertsOfGroup: number;
  /** The number of alerts per group that are replaced each day, as pods are. */
  readonly replacedADay: number;
  readonly partitions: number;
}

/** `repeat_interval`. A decision not to notify is also written once per interval. */
const ROUND_MS = 4 * 3_600_000;
const DAY_MS = 86_400_000;
const GROUP_INTERVAL_MS = 300_000;
/** `--cluster.peer-timeout` */
const STEP_MS = 5000;
const INSTANCES = ['a', 'b', 'c'] as const;

export function decisionsOf({ days, groups }: MonthShape): number {
  return (days * DAY_MS * groups * (INSTANCES.length + 1)) / ROUND_MS;
}

/** Yields batches of `notifications` records up to `endMs`, oldest first. */
export function* recordsOf(shape: MonthShape, endMs: number, topic: string): Generator<readonly OutgoingRecord[]> {
  const sequences = new Map<string, number>();
  const encoder = new TextEncoder();
  const beginMs = endMs - shape.days * DAY_MS;
  for (let atMs = beginMs; atMs < endMs; atMs += ROUND_MS) {
    const day = Math.floor((atMs - beginMs) / DAY_MS);
    const batch: OutgoingRecord[] = [];
    for (let group = 0; group < shape.groups; group++) {
      const tickMs = atMs + Math.floor((GROUP_INTERVAL_MS * group) / shape.groups);
      const ofGroup = groupOf(shape, group, day);
      for (const outcome of round(tickMs)) {
        const { instance } = outcome;
        const sequence = (sequences.get(instance) ?? 0) + 1;
        sequences.set(instance, sequence);
        const decision = { ...ofGroup, ...outcome, writer: `life of ${instance}`, sequence };
        const key = encoder.encode(`${decision.groupKey}:team/webhook/0`);
        batch.push({ topic, partition: group % shape.partitions, key, ...notificationDecisionRecord.encode(decision) });
      }
    }
    yield batch;
  }
}

type DecisionOutcome = Pick<
  NotificationDecision,
  | 'instance'
  | 'position'
  | 'waitedMs'
  | 'tickMs'
  | 'beganAtMs'
  | 'decidedAtMs'
  | 'outcome'
  | 'reason'
  | 'detail'
  | 'claimHolder'
  | 'attempts'
  | 'answers'
  | 'lastToldAtMs'
>;

/** The first instance notifies. The others skip, and so does the first at its next tick. */
function round(tickMs: number): readonly DecisionOutcome[] {
  const sentMs = tickMs + 50;
  const skipped = (position: number, ofTickMs: number): DecisionOutcome => ({
    ...turnOf(position, ofTickMs),
    decidedAtMs: ofTickMs + position * STEP_MS,
    outcome: 'skipped',
    reason: 'unchanged',
    lastToldAtMs: sentMs,
    detail: '',
    claimHolder: null,
    attempts: 0,
    answers: [],
  });
  const answer = { attempt: 1, atMs: sentMs, durationMs: 20, outcome: 'sent', reason: 'ok', message: '200 OK' };
  const sent: DecisionOutcome = {
    ...turnOf(0, tickMs),
    decidedAtMs: sentMs,
    outcome: 'sent',
    reason: 'repeat interval elapsed',
    lastToldAtMs: tickMs - ROUND_MS,
    detail: '200 OK',
    claimHolder: INSTANCES[0],
    attempts: 1,
    answers: [answer],
  };
  return [sent, skipped(1, tickMs), skipped(2, tickMs), skipped(0, tickMs + GROUP_INTERVAL_MS)];
}

function turnOf(
  position: number,
  tickMs: number,
): Pick<DecisionOutcome, 'instance' | 'position' | 'waitedMs' | 'tickMs' | 'beganAtMs'> {
  const instance = INSTANCES[position] ?? '';
  return { instance, position, waitedMs: position * STEP_MS, tickMs, beganAtMs: tickMs };
}

type OfGroup = Omit<NotificationDecision, keyof DecisionOutcome | 'writer' | 'sequence'>;

function groupOf(shape: MonthShape, group: number, day: number): OfGroup {
  const alertname = `Alert${group}`;
  const alerts = Array.from({ length: shape.alertsOfGroup }, (_, n) => {
    const labels = labelsOf(alertname, n, n < shape.replacedADay ? day : 0);
    const fingerprint = createHash('sha1').update(Object.values(labels).join()).digest('hex').slice(0, 16);
    return { fingerprint, labels, resolved: false, silencedBy: [], inhibitedBy: null, inhibitRule: null };
  });
  const groupLabels = { alertname };
  return { ...COMMON, groupKey: `{}:{alertname="${alertname}"}`, groupLabels, alerts, firing: alerts.length };
}

function labelsOf(alertname: string, number: number, generation: number): Readonly<Record<string, string>> {
  return {
    alertname,
    cluster: `eu-west-${number % 4}`,
    container: 'app',
    instance: `10.0.${number}.${generation}:9100`,
    job: 'kubernetes-pods',
    namespace: `team-${number % 7}`,
    pod: `app-${alertname.toLowerCase()}-${number}-${generation}`,
    severity: 'critical',
  };
}

const COMMON = {
  cluster: '',
  receiver: 'team',
  integration: 'webhook',
  index: 0,
  groupIntervalMs: GROUP_INTERVAL_MS,
  repeatIntervalMs: ROUND_MS,
  failOpen: false,
  resolved: 0,
  suppressed: 0,
  alertsCut: 0,
  mutedBy: [],
  repeats: 0,
  lastRepeatMs: null,
};
