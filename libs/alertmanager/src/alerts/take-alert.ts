import { isLabelName, type MatcherMode } from '../labels/label-name.ts';
import { sortedNames, type LabelSet } from '../labels/label-set.ts';
import { quote } from '../labels/quote.ts';
import { failure, success, type Outcome } from '../outcome.ts';
import { type Alert } from './alert.ts';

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
  readonly dropBeside?: readonly DroppedBeside[];
}

/** Drops `label` only from alerts that also have the label `beside`. */
export interface DroppedBeside {
  readonly label: string;
  readonly beside: string;
}

/** Fills in missing times, drops labels and validates a posted alert. Errors match Alertmanager's word for word. */
export function takeAlert(posted: PostedAlert, nowMs: number, settings: IntakeSettings): Outcome<Alert> {
  const alert: Alert = {
    labels: keptOf(posted.labels, settings),
    annotations: posted.annotations,
    startsAtMs: posted.startsAtMs ?? posted.endsAtMs ?? nowMs,
    endsAtMs: posted.endsAtMs ?? nowMs + settings.resolveTimeoutMs,
    updatedAtMs: nowMs,
    timeout: posted.endsAtMs === undefined,
    generatorUrl: posted.generatorUrl,
  };
  const problem = problemOf(alert, settings.mode);
  return problem === undefined ? success(alert) : failure(problem);
}

function keptOf(labels: LabelSet, { dropLabels, dropBeside = [] }: IntakeSettings): LabelSet {
  const dropped = new Set(dropLabels);
  for (const { label, beside } of dropBeside) {
    if ((labels.get(beside) ?? '') !== '') dropped.add(label);
  }
  return new Map([...labels].filter(([name, value]) => value !== '' && !dropped.has(name)));
}

function problemOf({ labels, annotations, startsAtMs, endsAtMs }: Alert, mode: MatcherMode): string | undefined {
  if (endsAtMs < startsAtMs) return 'start time must be before end time';
  if (labels.size === 0) return 'at least one label pair required';
  const invalidLabel = invalidPair(labels, mode);
  if (invalidLabel !== undefined) return `invalid label set: ${invalidLabel}`;
  const invalidAnnotation = invalidPair(annotations, mode);
  return invalidAnnotation === undefined ? undefined : `invalid annotations: ${invalidAnnotation}`;
}

function invalidPair(pairs: LabelSet, mode: MatcherMode): string | undefined {
  for (const name of sortedNames(pairs)) {
    if (!isLabelName(name, mode)) return `invalid name ${quote(name)}`;
    const value = pairs.get(name) ?? '';
    if (/\p{Cs}/u.test(value)) return `invalid value ${quote(value)}`;
  }
  return undefined;
}
