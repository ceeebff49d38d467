import { formatTime } from '@tandem/admin/text/times';
import { formatMatchers, matchesAll } from '@tandem/alertmanager';
import { summarizeDecision } from '@tandem/alerts';
import {
  decisive,
  findWhy,
  liveMembers,
  nothingDecided,
  type TargetWhy,
  toldOf,
  verdict,
  type Why,
  type WhyQuery,
} from '@tandem/alerts/admin';
import type { AlertWhy, Cause } from '@tandem/api/why';
import { LogError, type RecordReader, topicName } from '@tandem/log';
import { outgoingLabels } from '@tandem/notifier';
import type { Label, Matcher } from '@tandem/prometheus/series';
import { relabelingOf } from '@tandem/remote-write/relabel-config';
import { tenantLabelling } from '@tandem/rollup/setup';
import type { PastAlert } from '@tandem/rule-tools';

import type { DoctorConfig } from '../config.ts';
import { equalTo, type WhyQuestion } from './question.ts';

/** A group has usually decided on a new alert after this time, which covers the default `group_interval`. */
const DECIDED_AFTER_MS = 330_000;
const WINDOW_MS = 1_800_000;
const MAX_DECISIONS = 20_000;
const MAX_TARGETS = 20;

type Relabelings = DoctorConfig['rollup']['alerting']['alert_relabel_configs'];

export interface Delivery extends NonNullable<AlertWhy['delivery']> {
  readonly cause: Cause;
  /** One sentence about the cause. */
  readonly outcome: string;
}

/** Returns a function that gives an alert's labels as they are sent, or `undefined` if relabeling drops it. */
export function labelsAsSent(
  config: DoctorConfig,
  tenant: string,
  further: Relabelings = [],
): (labels: readonly Label[]) => readonly Label[] | undefined {
  const { alerting } = config.rollup;
  const relabeling = relabelingOf([...alerting.alert_relabel_configs, ...further]);
  const settings = { ...tenantLabelling(config), alerting };
  return (labels) => outgoingLabels({ labels, tenant }, settings, relabeling);
}

/** Follows an alert that has fired through the notifier and the alerts service. */
export async function traceDelivery(
  log: RecordReader,
  config: DoctorConfig,
  alert: PastAlert,
  { tenant, atMs: askedMs }: WhyQuestion,
  nowMs: number,
): Promise<Delivery> {
  const firedMs = alert.evaluations.find(({ state }) => state !== 'pending')?.appendedAtMs ?? askedMs;
  const atMs = Math.min(
    nowMs,
    (alert.end?.appendedAtMs ?? Infinity) - 1,
    Math.max(askedMs, firedMs + DECIDED_AFTER_MS),
  );
  const stopped = (cause: Cause, outcome: string): Delivery => ({ cause, outcome, steps: [], filter: null, atMs });
  if (alert.isOnlyInBacklog && alert.end !== undefined) {
    const late = `Tandem was catching up, and recorded this only at ${formatTime(firedMs)}`;
    return stopped('over before it was sent', `${late}. It was over by then, so nobody was paged.`);
  }
  if (alert.isOnlyInBacklog)
    return stopped('fired', 'Tandem is catching up, and sends it if it still fires after that.');
  const labels = labelsAsSent(config, tenant)(alert.labels);
  if (labels === undefined) return stopped('dropped', 'rollup.alerting.alert_relabel_configs drops it.');
  const { alertmanagers, own_service: hasOwn = true } = config.rollup.alerting;
  const drops = alertmanagers.map(
    ({ alert_relabel_configs: own }) => labelsAsSent(config, tenant, own)(alert.labels) === undefined,
  );
  const others = drops.map((isDropped, index) => {
    const fate = isDropped
      ? 'its alert_relabel_configs drop the alert'
      : 'these get the alert, and decide by themselves';
    return `rollup.alerting.alertmanagers[${index}]: ${fate}`;
  });
  const matchers = labels.filter(({ name }) => !config.alerts.drop_labels.includes(name)).map(equalTo);
  const query = { matchers, timeMs: atMs, windowMs: WINDOW_MS, cluster: undefined };
  const why = hasOwn ? await decisionsOn(log, config, query, nowMs) : undefined;
  if (why === undefined) {
    if (drops.length === 0) return stopped('dropped', 'There is no alerts service or Alertmanager to send it to.');
    const ended = drops.includes(false)
      ? stopped('fired', 'Only your Alertmanagers know who was notified.')
      : stopped('dropped', 'Relabeling drops it for all Alertmanagers.');
    return { ...ended, steps: others };
  }
  const own =
    why.targets.length === 0
      ? nothingDecided(why, query)
      : why.targets.slice(0, MAX_TARGETS).flatMap((target) => stepsOf(target, firedMs, atMs));
  return { ...judge(why.targets, matchers), steps: [...own, ...others], filter: formatMatchers(matchers), atMs };
}

/** Returns `undefined` if no alerts service runs, and none has seen the alert. */
async function decisionsOn(
  log: RecordReader,
  { stream, alerts }: DoctorConfig,
  query: WhyQuery,
  nowMs: number,
): Promise<Why | undefined> {
  const prefix = stream.kafka.topic_prefix;
  const topics = { notifications: topicName(prefix, 'notifications'), alerts: topicName(prefix, 'alerts') };
  try {
    const why = await findWhy(log, topics, query, MAX_DECISIONS);
    const isKnown = why.targets.length + why.alerts.length > 0 || alerts.config_file !== undefined;
    return isKnown || (await liveMembers(log, prefix, nowMs)).length > 0 ? why : undefined;
  } catch (error) {
    if (error instanceof LogError && error.reason === 'unknown-topic') return undefined;
    throw error;
  }
}

/** Once the first notification has gone out, the decision that stands is only that there is nothing new. */
function stepsOf(target: TargetWhy, firedMs: number, atMs: number): readonly string[] {
  const first = target.around.find(
    ({ outcome, decidedAtMs }) => outcome === 'sent' && decidedAtMs >= firedMs && decidedAtMs <= atMs,
  );
  const isCurrent = first === undefined || first === decisive(target).sent;
  const earlier = isCurrent
    ? []
    : [`at ${formatTime(first.decidedAtMs)}, ${first.instance}: ${summarizeDecision(first)}`];
  return [...earlier, verdict(target, atMs)].map((step) => `${target.target}: ${step}`);
}

function judge(targets: readonly TargetWhy[], matchers: readonly Matcher[]): Pick<Delivery, 'cause' | 'outcome'> {
  const told = targets.filter((target) => toldOf(target, matchers) !== 'no').map(({ target }) => target);
  if (told.length > 0) return { cause: 'told', outcome: `${[...new Set(told)].join(', ')} was notified.` };
  const seen = targets
    .flatMap((target) => (decisive(target).sent ?? decisive(target).current)?.alerts ?? [])
    .filter(({ labels }) => matchesAll(matchers, new Map(Object.entries(labels))));
  const silences = seen.find(({ silencedBy }) => silencedBy.length > 0)?.silencedBy;
  if (silences !== undefined) return { cause: 'silenced', outcome: `It was silenced by ${silences.join(', ')}.` };
  if (seen.some(({ inhibitedBy }) => inhibitedBy !== null))
    return { cause: 'inhibited', outcome: 'Another alert inhibited it.' };
  return { cause: 'fired', outcome: 'The alerts service had not notified anyone.' };
}
