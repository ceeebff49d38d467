import { quote } from '@tandem/go/strconv';
import { failure, isFarAhead, type Outcome, success } from '@tandem/prometheus/series';

import { isLabelName, type LabelSet, type MatcherMode, sortedNames } from '../labels/label-set.ts';

/** A stored alert. Times are Unix ms. */
export interface Alert {
  /** The alert's identity. There is at least one label, and no value is empty. */
  readonly labels: LabelSet;
  /** Values may be empty. */
  readonly annotations: LabelSet;
  readonly startsAtMs: number;
  /** The alert resolves at this time unless it is posted again. */
  readonly endsAtMs: number;
  /** The time it was last received. */
  readonly updatedAtMs: number;
  /** True if no end was posted, so that `endsAtMs` is the receive time plus `resolve_timeout`. */
  readonly timeout: boolean;
  /** The link to the alert's source as posted, or "". */
  readonly generatorUrl: string;
}

/** An alert resolves only by reaching its end time. */
export function isResolved({ endsAtMs }: Pick<Alert, 'endsAtMs'>, nowMs: number): boolean {
  return endsAtMs <= nowMs;
}

/** Checks whether an alert arrived with its end in the past. Otherwise it can only have expired. */
export function isEndedBySender(alert: Alert): boolean {
  return isResolved(alert, alert.updatedAtMs);
}

/** An alert that is posted with only an end gets that as its start too, which then moves with each post. */
export function lacksStart({ startsAtMs, endsAtMs }: Pick<Alert, 'startsAtMs' | 'endsAtMs'>): boolean {
  return startsAtMs === endsAtMs;
}

/** An alert as posted to the API. Times are Unix ms. */
export interface PostedAlert {
  readonly labels: LabelSet;
  readonly annotations: LabelSet;
  readonly startsAtMs?: number | undefined;
  readonly endsAtMs?: number | undefined;
  readonly generatorUrl: string;
}

export interface IntakeSettings {
  /** `global.resolve_timeout`, the lifetime of an alert that has no end time. */
  readonly resolveTimeoutMs: number;
  readonly mode: MatcherMode;
  /** Labels to drop, so that replicas that add their own name still post the same alert. */
  readonly dropLabels: ReadonlySet<string>;
  /** Labels to drop conditionally. The default is none. */
  readonly dropBeside?: readonly ConditionalLabelDrop[];
}

/** Drops `label` only from alerts that also have the label `beside`. */
export interface ConditionalLabelDrop {
  readonly label: string;
  readonly beside: string;
}

/** Fills in missing times, drops labels and validates a posted alert. Errors match Alertmanager's word for word. */
export function acceptAlert(posted: PostedAlert, nowMs: number, settings: IntakeSettings): Outcome<Alert> {
  const alert: Alert = {
    labels: withoutDroppedLabels(posted.labels, settings),
    annotations: posted.annotations,
    startsAtMs: posted.startsAtMs ?? posted.endsAtMs ?? nowMs,
    endsAtMs: posted.endsAtMs ?? nowMs + settings.resolveTimeoutMs,
    updatedAtMs: nowMs,
    timeout: posted.endsAtMs === undefined,
    generatorUrl: posted.generatorUrl,
  };
  const problem = validateAlert(alert, settings.mode);
  return problem === undefined ? success(alert) : failure(problem);
}

function withoutDroppedLabels(labels: LabelSet, { dropLabels, dropBeside = [] }: IntakeSettings): LabelSet {
  let kept: Map<string, string> | undefined;
  for (const [name, value] of labels) {
    const isDropped =
      value === '' ||
      dropLabels.has(name) ||
      dropBeside.some(({ label, beside }) => label === name && (labels.get(beside) ?? '') !== '');
    if (!isDropped) continue;
    kept ??= new Map(labels);
    kept.delete(name);
  }
  return kept ?? labels;
}

function validateAlert({ labels, annotations, startsAtMs, endsAtMs }: Alert, mode: MatcherMode): string | undefined {
  if (endsAtMs < startsAtMs) return 'start time must be before end time';
  if (labels.size === 0) return 'at least one label pair required';
  const invalidLabel = invalidPair(labels, mode);
  if (invalidLabel !== undefined) return `invalid label set: ${invalidLabel}`;
  const invalidAnnotation = invalidPair(annotations, mode);
  return invalidAnnotation === undefined ? undefined : `invalid annotations: ${invalidAnnotation}`;
}

/** Quoting takes many times the memory of a text, and a request can have thousands of errors. */
const MAX_QUOTED_LENGTH = 1000;

const LONE_SURROGATE = /\p{Cs}/u;

function areValid(pairs: LabelSet, mode: MatcherMode): boolean {
  for (const [name, value] of pairs) if (!isLabelName(name, mode) || LONE_SURROGATE.test(value)) return false;
  return true;
}

function invalidPair(pairs: LabelSet, mode: MatcherMode): string | undefined {
  if (areValid(pairs, mode)) return undefined;
  // The error names the first invalid pair in sorted order.
  for (const name of sortedNames(pairs)) {
    if (!isLabelName(name, mode)) return `invalid name ${quote(name.slice(0, MAX_QUOTED_LENGTH))}`;
    const value = pairs.get(name) ?? '';
    if (LONE_SURROGATE.test(value)) return `invalid value ${quote(value)}`;
  }
  return undefined;
}

/**
 * Merges a received alert with the stored one if their time ranges overlap, and replaces the stored one otherwise.
 *
 * @param nowMs the receive time in log time, which decides whether either alert is resolved
 */
export function mergeOrReplace(old: Alert | undefined, received: Alert, nowMs: number): Alert {
  // A clock that was ahead has made the stored alert newer than any that follows it.
  if (old === undefined || isFarAhead(old.updatedAtMs, nowMs)) return received;
  return overlap(old, received) ? mergeAlerts(old, received, nowMs) : received;
}

/** Checks whether the new alert starts or ends strictly inside the old one. */
function overlap(old: Alert, received: Alert): boolean {
  const within = (timeMs: number): boolean => timeMs > old.startsAtMs && timeMs < old.endsAtMs;
  return within(received.endsAtMs) || within(received.startsAtMs);
}

/** Takes the more recently updated alert and gives it the earlier start time. */
export function mergeAlerts(a: Alert, b: Alert, nowMs: number): Alert {
  const [older, younger] = b.updatedAtMs < a.updatedAtMs ? [b, a] : [a, b];
  return {
    ...younger,
    startsAtMs: Math.min(older.startsAtMs, younger.startsAtMs),
    endsAtMs: olderEndWins(older, younger, nowMs) ? older.endsAtMs : younger.endsAtMs,
  };
}

/** The older alert's later end wins if both are resolved, or if the younger one fires and that end was explicit. */
function olderEndWins(older: Alert, younger: Alert, nowMs: number): boolean {
  if (older.endsAtMs <= younger.endsAtMs) return false;
  return isResolved(younger, nowMs) ? isResolved(older, nowMs) : !older.timeout;
}
