// An acknowledgement is stored as a silence of one alert's labels, so that Alertmanager and its clients understand it.
import { type Alert, lacksStart } from '../alerts/alert.ts';
import { fingerprint as fingerprintOf } from '../labels/label-set.ts';
import type { RequestedSilence, Silence } from './silence.ts';

/** Its value is `<fingerprint>/<start of the alert in Unix ms>`. */
const ANNOTATION = 'tandem_acknowledges';
const EPISODE = /^([\da-f]{16})\/(-?\d{1,16})$/u;
/** Clients that know only silences show the comment, so it says what the silence is. */
const WORD = 'Acknowledged';

/** Somebody has taken one episode of one alert. */
export interface Acknowledgement {
  readonly silence: Silence;
  readonly fingerprint: string;
  /** The start of the alert when it was taken, Unix ms. */
  readonly alertStartsAtMs: number;
  /** As it was given, or "". */
  readonly comment: string;
}

export interface Taking {
  readonly by: string;
  readonly comment: string;
  readonly endsAtMs: number;
}

export function acknowledgementSilence(
  { labels, startsAtMs }: Pick<Alert, 'labels' | 'startsAtMs'>,
  { by, comment, endsAtMs }: Taking,
): RequestedSilence {
  return {
    matcherSets: [Array.from(labels, ([name, value]) => ({ type: '=', name, value }) as const)],
    endsAtMs,
    createdBy: by,
    comment: comment === '' ? WORD : `${WORD}: ${comment}`,
    annotations: new Map([[ANNOTATION, `${fingerprintOf(labels)}/${Math.ceil(startsAtMs)}`]]),
  };
}

/** Returns `undefined` for an ordinary silence. An acknowledgement whose matchers were edited has become one. */
export function acknowledgementOf(silence: Silence): Acknowledgement | undefined {
  const [, fingerprint, start] = EPISODE.exec(silence.annotations.get(ANNOTATION) ?? '') ?? [];
  if (fingerprint === undefined) return undefined;
  const [matchers = [], ...others] = silence.matcherSets;
  if (others.length > 0 || matchers.some(({ type }) => type !== '=')) return undefined;
  if (fingerprintOf(new Map(matchers.map(({ name, value }) => [name, value]))) !== fingerprint) return undefined;
  const comment = silence.comment === WORD ? '' : silence.comment.replace(`${WORD}: `, '');
  return { silence, fingerprint, alertStartsAtMs: Number(start), comment };
}

/**
 * Many clients know nothing of annotations, and drop them when they extend a silence. An acknowledgement would then
 * hold back the alert's end and its recurrence.
 */
export function keepAcknowledgement(existing: Silence | undefined, edited: Silence): Silence {
  const episode = existing?.annotations.get(ANNOTATION);
  if (episode === undefined || edited.annotations.has(ANNOTATION)) return edited;
  const kept = { ...edited, annotations: new Map([...edited.annotations, [ANNOTATION, episode]]) };
  return acknowledgementOf(kept) === undefined ? edited : kept;
}

/** An alert's start only moves back while it fires, so a later one belongs to a later episode. */
export function hasBegunAnew(
  { alertStartsAtMs, silence }: Acknowledgement,
  alert: Pick<Alert, 'startsAtMs' | 'endsAtMs'>,
): boolean {
  // If both starts only stand for an end, the sender has merely repeated the alert.
  if (lacksStart(alert) && alertStartsAtMs > silence.startsAtMs) return false;
  return alert.startsAtMs > alertStartsAtMs;
}
