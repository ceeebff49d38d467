import { Refused } from '@tandem/admin/refused';
import { formatSeries, matches } from '@tandem/admin/text/series';
import { formatTime } from '@tandem/admin/text/times';
import { unreadableNote } from '@tandem/admin/text/words';
import { TENANT_LABEL } from '@tandem/alertmanager';
import type { AlertWhy, KnownEpisode, WhyEvaluation } from '@tandem/api/why';
import { type RecordReader, topicName } from '@tandem/log';
import { alertIdOf } from '@tandem/notifier';
import { readElections } from '@tandem/pairs';
import { clusterOfSeries, type Label } from '@tandem/prometheus/series';
import { readWaits, type RuleWait } from '@tandem/rollup/offline';
import { clusterLabelsOf } from '@tandem/rule-sources';
import {
  type AlertHistory,
  backtestSettings,
  episodeOf,
  type PastAlert,
  readAlertHistory,
  type ReplayRequest,
  roundedValue,
  type RuleRuns,
  type Running,
} from '@tandem/rule-tools';

import type { DoctorConfig } from '../config.ts';
import { labelsAsSent, traceDelivery } from './delivery.ts';
import { describeHold } from './hold.ts';
import type { WhyQuestion } from './question.ts';
import { type FoundRule, ofAlert, withoutAlert, withoutRule, withWaits } from './verdict.ts';
import { describeWaits } from './waits.ts';

const MINUTE_MS = 60_000;
/** Snapshots are read from this long before the time in question, and until this long after it. */
const WINDOW_MS = 60 * MINUTE_MS;
/** An alert that has ended is the answer for this long. */
const RECENT_MS = 15 * MINUTE_MS;
/** The samples of this time at most are evaluated again. */
const REPLAY_MS = { usual: 5 * MINUTE_MS, most: 30 * MINUTE_MS };
/** A standby's samples are emitted from before its election, which can come this much later. */
const ELECTION_DELAY_MS = 2 * MINUTE_MS;
const MAX_RULES = 5;
const MAX_OTHERS = 20;
const MAX_SUPPLIERS = 20;

export interface WhySources {
  readonly log: RecordReader;
  readonly config: DoctorConfig;
  readonly running: Running;
  /** Evaluates rules again on the samples. If it throws `Refused`, the answer goes without values and replicas. */
  readonly replay: (request: ReplayRequest) => Promise<RuleRuns>;
  /** Unix ms. */
  readonly nowMs: number;
}

/** Follows an alert from the replicas' samples through its evaluations to its receivers, as far as it has come. */
export async function explainAlert(sources: WhySources, question: WhyQuestion): Promise<AlertWhy> {
  const { log, config, running, nowMs } = sources;
  const { name, tenant, atMs } = question;
  const named = rulesNamed(question, running);
  const history = await historyOf(sources, question, named);
  const [first, ...rest] = history.alerts.toSorted(
    (a, b) => rankOf(a, atMs) - rankOf(b, atMs) || b.activeAtMs - a.activeAtMs,
  );
  const alert = first && rankOf(first, atMs) < UNRELATED ? await withBeginning(sources, question, first) : undefined;
  const others = alert === undefined && first !== undefined ? [first, ...rest] : rest;
  const rules = named
    .filter(({ group, rule }) => alert === undefined || (idOf(group) === alert.group && rule.key === alert.ruleKey))
    .slice(0, MAX_RULES);
  const last = history.evaluations.findLast(({ timeMs }) => timeMs <= atMs);
  const notes = [
    ...unreadableNote('rollups', history.unreadable),
    ...(history.isCut ? ['too many alerts match, so some are left out: add a label'] : []),
  ];
  const toMs = alert?.firedAtMs ?? alert?.end?.timeMs ?? alert?.evaluations.at(-1)?.timeMs ?? last?.timeMs ?? atMs;
  // The graph of an alert also shows what came just after that.
  const shownToMs = alert ? Math.min(toMs + REPLAY_MS.usual, history.evaluations.at(-1)?.timeMs ?? toMs) : toMs;
  const runs = await replayUntil(sources, question, rules, alert, [toMs, shownToMs]).catch((error: unknown) => {
    if (!(error instanceof Refused)) throw error;
    notes.push(`the samples were not read: ${error.message}`);
    return undefined;
  });
  if (runs?.isFinished === false) notes.push('there are too many samples to read them all here');
  if (runs?.isFinished === true && runs.range === undefined) notes.push(...runs.warnings);
  const delivery =
    alert?.firedAtMs === undefined ? undefined : await traceDelivery(log, config, alert, question, nowMs);
  const [found] = rules;
  const complete = runs?.isFinished === true ? runs : undefined;
  const hold =
    alert && describeHold(alert, Math.min(nowMs, question.atMs) - 2000 * (found?.group.interval ?? Infinity));
  const own = alert
    ? ofAlert(alert, found, delivery, hold)
    : found
      ? withoutAlert(question, found, last, complete)
      : withoutRule(question, running);
  const verdict = withWaits(own, describeWaits(await waitsOf(sources, question)), alert !== undefined);
  const suppliers = (runs?.suppliers ?? []).toSorted((a, b) => b.samples - a.samples);
  if (suppliers.length > MAX_SUPPLIERS)
    notes.push(`only the ${MAX_SUPPLIERS} replicas with the most samples are listed`);
  const listed = suppliers.slice(0, MAX_SUPPLIERS).sort((a, b) => a.firstMs - b.firstMs);
  const episodes = alert === undefined ? [] : [knownEpisodeOf(alert)];
  return {
    name,
    tenant,
    atMs,
    ...verdict,
    rules: rules.map(({ group, rule }) => ({
      file: group.file,
      group: group.name,
      expression: rule.query.trim(),
      forSeconds: rule.duration,
    })),
    alert:
      alert === undefined ? null : { ...knownEpisodeOf(alert), evaluations: evaluationsOf(alert), count: alert.count },
    others: others.slice(0, MAX_OTHERS).map(knownEpisodeOf),
    otherCount: others.length,
    runs: runs?.rules.flatMap(({ run }) => (run ? [{ ...run, episodes, episodeCount: episodes.length }] : [])) ?? [],
    suppliers: listed.map((supplier) => ({ ...supplier, series: formatSeries(supplier.series) })),
    elections: await electionsBetween(sources, tenant, listed),
    delivery: delivery === undefined ? null : { steps: delivery.steps, filter: delivery.filter, atMs: delivery.atMs },
    notes,
  };
}

/** Rules often share a name, and differ in a label such as `severity`. Those that agree with the question come first. */
function rulesNamed({ name, labels, tenant }: WhyQuestion, { groups }: Running): readonly FoundRule[] {
  const all = groups
    .filter((group) => (group.tenant ?? tenant) === tenant)
    .flatMap((group) =>
      group.rules.flatMap((rule) => (rule.type === 'alerting' && rule.name === name ? [{ group, rule }] : [])),
    );
  const agreeing = all.filter(({ rule }) =>
    labels.every(({ name: label, value }) => {
      const own = Object.hasOwn(rule.labels, label) ? rule.labels[label] : undefined;
      return own === undefined || own === value || own.includes('{{');
    }),
  );
  return agreeing.length > 0 ? agreeing : all;
}

/** Returns what the rules of a name wait for, if that was so at the time in question. */
async function waitsOf({ log, config, running }: WhySources, question: WhyQuestion): Promise<readonly RuleWait[]> {
  const { name, tenant, labels, atMs } = question;
  const topic = topicName(config.stream.kafka.topic_prefix, 'rollups');
  const { general, ofTenants } = clusterLabelsOf(config.dedup);
  const label = ofTenants.find((each) => each.tenant === tenant)?.label ?? general;
  const cluster = clusterOfSeries(labels, label) || undefined;
  const hasRule = ({ group: id, isOnlyRecording }: RuleWait): boolean =>
    running.groups
      .filter((group) => idOf(group) === id)
      .some(({ rules }) => rules.some((rule) => rule.name === name && (rule.type === 'recording' || !isOnlyRecording)));
  const isAsked = ({ ofCluster }: RuleWait): boolean => ofCluster === undefined || ofCluster === (cluster ?? ofCluster);
  const all = await readWaits(log, { topic, signal: new AbortController().signal });
  return all.filter((wait) => wait.tenant === tenant && wait.lastMs < atMs && isAsked(wait) && hasRule(wait));
}

/** Returns what the log calls a group. */
function idOf(group: FoundRule['group']): string {
  const { file, name } = group.storedAs ?? group;
  return `${file};${name}`;
}

/** A group that is new may have been renamed, and the alerts that it has not taken over are under the old name. */
async function historyOf(
  sources: WhySources,
  question: WhyQuestion,
  named: readonly FoundRule[],
): Promise<AlertHistory> {
  const range = [question.atMs - WINDOW_MS, question.atMs + WINDOW_MS] as const;
  const own = await historyAround(sources, question, named, range);
  const beganMs = own.evaluations[0]?.timeMs ?? Infinity;
  if (named.every(({ group }) => beganMs <= range[0] + 2000 * group.interval)) return own;
  const { alerts } = await historyAround(sources, question, [], range);
  const episodeKey = ({ labels, activeAtMs }: PastAlert): string => `${alertIdOf(labels)} ${activeAtMs}`;
  const lastMsOf = ({ evaluations }: PastAlert): number => evaluations.at(-1)?.timeMs ?? Infinity;
  const latest = new Map(alerts.toSorted((a, b) => lastMsOf(a) - lastMsOf(b)).map((one) => [episodeKey(one), one]));
  return { ...own, alerts: [...latest.values()] };
}

function historyAround(
  { log, config }: WhySources,
  { name, labels, id, tenant }: WhyQuestion,
  rules: readonly FoundRule[] | string,
  [fromMs, toMs]: readonly [number, number],
): Promise<AlertHistory> {
  const asSent = labelsAsSent(config, tenant);
  const wanted = new Map(labels.map((label) => [label.name, label.value]));
  const isWanted = (own: readonly Label[]): boolean =>
    (id === undefined || alertIdOf(own) === id) &&
    (matches(wanted, own) || matches(wanted, [...(asSent(own) ?? []), ...own]));
  const groups = typeof rules === 'string' ? [rules] : rules.map(({ group }) => idOf(group));
  const topic = topicName(config.stream.kafka.topic_prefix, 'rollups');
  return readAlertHistory(log, { topic, tenant, name, groups, isWanted, fromMs, toMs });
}

const UNRELATED = 4;

/** Alerts that were active at the time come before those that had just ended, and firing ones before pending ones. */
function rankOf({ activeAtMs, firedAtMs, resolvedAtMs, end }: PastAlert, atMs: number): number {
  const endMs = resolvedAtMs ?? end?.timeMs ?? Infinity;
  if (activeAtMs > atMs || endMs < atMs - RECENT_MS) return UNRELATED;
  return (endMs > atMs ? 0 : 2) + Number(firedAtMs === undefined);
}

/** An alert may have been active for long, so the evaluations up to its firing take a second read. */
async function withBeginning(sources: WhySources, question: WhyQuestion, alert: PastAlert): Promise<PastAlert> {
  const { activeAtMs, firedAtMs = activeAtMs, labels, group, evaluations, count } = alert;
  const toMs = Math.min(firedAtMs, question.atMs - WINDOW_MS - 1);
  if (activeAtMs > toMs) return alert;
  const range = [Math.max(activeAtMs, toMs - WINDOW_MS), toMs] as const;
  const earlier = await historyAround(sources, { ...question, id: alertIdOf(labels) }, group, range);
  const same = earlier.alerts.find((each) => each.activeAtMs === activeAtMs && each.ruleKey === alert.ruleKey);
  return { ...alert, evaluations: [...(same?.evaluations ?? []), ...evaluations], count: count + (same?.count ?? 0) };
}

async function replayUntil(
  { config, running, replay, nowMs }: WhySources,
  question: WhyQuestion,
  found: readonly FoundRule[],
  alert: PastAlert | undefined,
  [suppliedToMs, toMs]: readonly [number, number],
): Promise<RuleRuns | undefined> {
  const rules = found.filter(({ rule }) => rule.skipped !== true);
  if (rules.length === 0) return undefined;
  const beforeMs = Math.max(REPLAY_MS.usual, ...rules.map(({ group }) => 2000 * group.interval));
  // The rule's own labels replace those of its series, so they say nothing about them.
  const added = new Set(['alertname', TENANT_LABEL, ...rules.flatMap(({ rule }) => Object.keys(rule.labels))]);
  return replay({
    running: running.groups,
    clusterLabels: clusterLabelsOf(config.dedup),
    tenant: question.tenant,
    suppliedToMs,
    toMs,
    nowMs,
    rules: rules.map(({ group: { file, name }, rule: { key } }) => ({ file, group: name, key })),
    settings: { ...backtestSettings(config), settledAfterMs: 0 },
    fromMs: Math.max(suppliedToMs - REPLAY_MS.most, alert?.activeAtMs ?? toMs) - beforeMs,
    about: (alert?.labels ?? question.labels).filter(({ name }) => !added.has(name)),
  });
}

/** A second replica supplies samples after an election, or else where it fills a hole. */
async function electionsBetween(
  { log, config }: WhySources,
  tenant: string,
  suppliers: RuleRuns['suppliers'],
): Promise<readonly string[]> {
  const topic = topicName(config.stream.kafka.topic_prefix, 'elections');
  const sentences: string[] = [];
  for (const cluster of new Set(suppliers.map((supplier) => supplier.cluster))) {
    const own = suppliers.filter((supplier) => supplier.cluster === cluster);
    if (own.length < 2) continue;
    const { elections } = await readElections(log, topic, {
      tenant,
      cluster,
      sinceMs: Math.min(...own.map(({ firstMs }) => firstMs)),
    });
    const untilMs = Math.max(...own.map(({ lastMs }) => lastMs)) + ELECTION_DELAY_MS;
    const changes = elections.filter(
      ({ electedAtMs, previousReplica }) => previousReplica !== null && electedAtMs <= untilMs,
    );
    sentences.push(
      ...changes
        .slice(0, MAX_SUPPLIERS)
        .map(
          ({ electedAtMs, replica, previousReplica, reason }) =>
            `${cluster}: ${replica} took over from ${previousReplica ?? ''} at ${formatTime(electedAtMs)} (${reason})`,
        ),
    );
    if (changes.length === 0) sentences.push(`${cluster}: there was no election, so a standby has filled holes`);
  }
  return sentences;
}

function knownEpisodeOf(alert: PastAlert): KnownEpisode {
  const { firedAtMs, evaluations, labels } = alert;
  const value = evaluations.find(({ timeMs }) => timeMs === firedAtMs)?.value ?? alert.value;
  return {
    ...episodeOf({ ...alert, value, endedAtMs: alert.resolvedAtMs ?? alert.end?.timeMs }),
    id: alertIdOf(labels),
  };
}

function evaluationsOf({ evaluations, end }: PastAlert): readonly WhyEvaluation[] {
  const listed = evaluations.map(({ timeMs, state, value, error, appendedAtMs }): WhyEvaluation => ({
    timeMs,
    error,
    recordedAtMs: appendedAtMs,
    state: state === 'kept' ? 'kept firing' : state,
    value: state === 'kept' || error !== '' ? null : roundedValue(value),
  }));
  if (end === undefined) return listed;
  return [
    ...listed,
    { timeMs: end.timeMs, state: 'ended', value: null, error: end.error, recordedAtMs: end.appendedAtMs },
  ];
}
