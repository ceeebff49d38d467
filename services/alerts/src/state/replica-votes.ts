import { type Alert, isEndedBySender, type LabelSet } from '@tandem/alertmanager';

/** An alert that would last longer is never kept from its end. Prometheus' posts last four evaluations. */
const MAX_WAIT_MS = 20 * 60_000;
/** Senders choose their names, so only the latest ones of an alert are remembered. */
const MAX_REPLICAS = 4;
const ORIGIN = /^[^/]*\/\/[^/?#]*/u;

/** What one sender has last said about an alert. An empty `origin` or `name` is unknown, and matches any. */
interface Vote {
  /** The scheme, host and port of its link. */
  readonly origin: string;
  /** The values of the labels that intake has dropped. */
  readonly name: string;
  /** The end of its last post that fired, or 0 once it has resolved that. Unix ms. */
  readonly firesUntilMs: number;
  /** The end in its last resolution, Unix ms. */
  readonly endedAtMs: number | undefined;
}

/**
 * Knows whether some replica still fires an alert that another has resolved. A resolution speaks only for its sender,
 * and only once: Prometheus repeats it for 15 minutes, so what has fired since its first copy is another replica's.
 */
export class ReplicaVotes {
  /** Only for the alerts whose stored state does not say it all. */
  readonly #byFingerprint = new Map<string, readonly Vote[]>();

  /**
   * Notes a post, and checks whether it is a resolution that another replica contradicts.
   *
   * @param postedLabels the labels before any were dropped
   * @param known the stored alert before the post
   */
  isOutvoted(fingerprint: string, alert: Alert, postedLabels: LabelSet, known: Alert | undefined): boolean {
    const before = this.#byFingerprint.get(fingerprint) ?? (known === undefined ? [] : [voteOf(known, '')]);
    const votes = withVote(before, voteOf(alert, droppedValues(postedLabels, alert.labels)));
    if (votes.length > 1 || votes.some(({ name, endedAtMs }) => name !== '' || endedAtMs !== undefined))
      this.#byFingerprint.set(fingerprint, votes);
    else this.#byFingerprint.delete(fingerprint);

    const nowMs = alert.updatedAtMs;
    const restMs = (known?.endsAtMs ?? 0) - nowMs;
    const mayWait = isEndedBySender(alert) && restMs > 0 && restMs <= MAX_WAIT_MS;
    return mayWait && votes.some(({ firesUntilMs }) => firesUntilMs > nowMs);
  }

  forget(fingerprint: string): void {
    this.#byFingerprint.delete(fingerprint);
  }
}

function voteOf(alert: Alert, name: string): Vote {
  const origin = ORIGIN.exec(alert.generatorUrl)?.[0] ?? '';
  return isEndedBySender(alert)
    ? { origin, name, firesUntilMs: 0, endedAtMs: alert.endsAtMs }
    : { origin, name, firesUntilMs: alert.endsAtMs, endedAtMs: undefined };
}

function withVote(votes: readonly Vote[], vote: Vote): readonly Vote[] {
  const isSameSender = ({ origin, name }: Vote): boolean => mayEqual(origin, vote.origin) && mayEqual(name, vote.name);
  const last = votes.findLast(isSameSender);
  if (vote.endedAtMs !== undefined && vote.endedAtMs === last?.endedAtMs) return votes;
  const others = votes.filter((one) => !isSameSender(one));
  return [...others, { ...vote, endedAtMs: vote.endedAtMs ?? last?.endedAtMs }].slice(-MAX_REPLICAS);
}

function mayEqual(one: string, other: string): boolean {
  return one === other || one === '' || other === '';
}

function droppedValues(posted: LabelSet, kept: LabelSet): string {
  if (posted === kept) return '';
  return [...posted]
    .flatMap(([name, value]) => (kept.has(name) || value === '' ? [] : value))
    .toSorted()
    .join();
}
