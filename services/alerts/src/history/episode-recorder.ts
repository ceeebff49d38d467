import {
  type Alert,
  type FlushedAlert,
  isEndedBySender,
  isFarAhead,
  isResolved,
  lacksStart,
  type Silence,
  type SilenceTable,
  type Suppression,
} from '@tandem/alertmanager';
import type { EpisodeFact } from '@tandem/api/history';
import type { Episode } from '@tandem/records';
import type { Clock } from '@tandem/runtime/time';

import type { AlertsObserver } from '../dispatch/observer.ts';
import { factKey, MAX_FACTS } from './facts.ts';

/** Returns false if it has no room now. The same news is then offered again at the next post or flush. */
export type WriteEpisode = (fingerprint: string, episode: Episode) => boolean;

interface RecorderOptions {
  readonly write: WriteEpisode;
  readonly clock: Pick<Clock, 'now'>;
  readonly silences: Pick<SilenceTable, 'get' | 'acknowledgements'>;
  readonly alertOf: (fingerprint: string) => Alert | undefined;
}

/** What this instance has written about an alert's latest episode. */
interface Written extends Pick<Episode, 'startsAtMs' | 'endsAtMs' | 'seenAtMs'> {
  readonly atMs: number;
  readonly factKeys: readonly string[];
}

/** An episode that goes on is written again after this time, so that it outlasts the topic's retention. */
const REWRITE_MS = 86_400_000;
const MAX_TEXT = 300;

/**
 * Writes what is new about each alert. Posts show when an episode begins or is ended by its sender. Flushes show the
 * rest, and also an expiry, because only they know whether it is in doubt.
 */
export class EpisodeRecorder {
  readonly observer: AlertsObserver;
  readonly #options: RecorderOptions;
  /** By fingerprint, for the alerts in the table. */
  readonly #written = new Map<string, Written>();

  constructor(options: RecorderOptions) {
    this.#options = options;
    this.observer = {
      attempt: () => undefined,
      suppressed: (_group, suppression) => this.#flushBegan(suppression),
      ended: ({ target }, outcome) => {
        if (outcome.kind !== 'sent') return;
        const told = [fact('told', target.receiver)];
        for (const alert of outcome.alerts) if (!alert.resolved) this.#flushed(alert, told);
      },
    };
  }

  /** Notes that an alert was posted here or read from the log. */
  received(fingerprint: string, before: Alert | undefined, alert: Alert): void {
    if (before !== undefined && isNextEpisode(before, alert)) {
      const startsAtMs = this.#startOf(fingerprint, before);
      const endsAtMs = Math.min(before.endsAtMs, alert.updatedAtMs);
      this.#note(fingerprint, { ...before, startsAtMs, endsAtMs }, true, []);
    }
    this.#note(fingerprint, alert, isEndedBySender(alert), []);
  }

  /** Notes an acknowledgement at once, because its alert may end before the next flush. */
  acknowledged(fingerprint: string): void {
    const alert = this.#options.alertOf(fingerprint);
    if (alert === undefined) return;
    this.#note(fingerprint, alert, isEndedBySender(alert), this.#takers(fingerprint, alert));
  }

  forget(fingerprint: string): void {
    this.#written.delete(fingerprint);
  }

  #flushBegan({ alerts, inhibited, muted, mutedBy, silenced }: Suppression): void {
    const { alertOf, silences } = this.#options;
    for (const alert of alerts) this.#flushed(alert, []);
    for (const { alert, by } of inhibited) {
      this.#flushed(alert, [fact('inhibited', alertOf(by.source)?.labels.get('alertname') ?? by.source)]);
    }
    const intervals = [fact('muted', mutedBy?.names.join(', ') ?? '')];
    for (const alert of muted) this.#flushed(alert, intervals);
    const silencedBy = ({ createdBy, comment }: Silence): EpisodeFact => fact('silenced', createdBy, comment);
    for (const { alert, ids } of silenced) {
      this.#flushed(alert, ids.flatMap((id) => silences.get(id) ?? []).map(silencedBy));
    }
  }

  #flushed(alert: FlushedAlert, facts: readonly EpisodeFact[]): void {
    const { fingerprint, resolved, isAcknowledged = false } = alert;
    this.#note(fingerprint, alert, resolved, isAcknowledged ? [...facts, ...this.#takers(fingerprint, alert)] : facts);
  }

  #takers(fingerprint: string, alert: Alert): readonly EpisodeFact[] {
    const { silences, clock } = this.#options;
    return silences.acknowledgements
      .of(fingerprint, alert, clock.now())
      .map(({ silence, comment }) => fact('acknowledged', silence.createdBy, comment));
  }

  /** An episode whose sender gives no start begins with its first post. */
  #startOf(fingerprint: string, alert: Alert): number {
    if (!lacksStart(alert)) return alert.startsAtMs;
    const last = this.#written.get(fingerprint);
    const isOfLast = last !== undefined && (last.endsAtMs === null || alert.updatedAtMs <= last.seenAtMs);
    return Math.min(alert.startsAtMs, isOfLast ? last.startsAtMs : alert.updatedAtMs);
  }

  #note(fingerprint: string, alert: Alert, hasEnded: boolean, facts: readonly EpisodeFact[]): void {
    const nowMs = this.#options.clock.now();
    const startsAtMs = Math.floor(this.#startOf(fingerprint, alert));
    const endsAtMs = hasEnded ? Math.floor(alert.endsAtMs) : null;
    // A script may report at every check that an alert is over which has never begun.
    if (endsAtMs === startsAtMs) return;
    const seenAtMs = Math.floor(Math.max(alert.updatedAtMs, endsAtMs ?? 0));
    const last = this.#written.get(fingerprint);
    // A flush can end after later posts have come.
    const isStale = last !== undefined && seenAtMs < last.seenAtMs && !isFarAhead(last.seenAtMs, nowMs);
    const same = last?.startsAtMs === startsAtMs && Math.abs(nowMs - last.atMs) < REWRITE_MS ? last : undefined;
    const knownKeys = same?.factKeys ?? [];
    const news = facts.filter((one) => !knownKeys.includes(factKey(one))).slice(0, MAX_FACTS - knownKeys.length);
    const hasMoved = !isStale && (same === undefined || (same.endsAtMs === null) !== (endsAtMs === null));
    if (!hasMoved && news.length === 0) return;

    const labels = Object.fromEntries(alert.labels);
    const summary = shorten(alert.annotations.get('summary') ?? '');
    if (!this.#options.write(fingerprint, { labels, summary, startsAtMs, endsAtMs, seenAtMs, facts: news })) return;
    if (this.#options.alertOf(fingerprint) === undefined) return;
    const factKeys = knownKeys.concat(news.map(factKey));
    if (!isStale)
      this.#written.set(fingerprint, { startsAtMs, endsAtMs, seenAtMs, atMs: same?.atMs ?? nowMs, factKeys });
    else if (same !== undefined) this.#written.set(fingerprint, { ...same, factKeys });
  }
}

function isNextEpisode(before: Alert, alert: Alert): boolean {
  return lacksStart(alert)
    ? isResolved(before, alert.updatedAtMs) && before.endsAtMs < alert.endsAtMs
    : before.startsAtMs < alert.startsAtMs;
}

function fact(kind: string, who: string, comment = ''): EpisodeFact {
  return { kind, who: shorten(who), comment: shorten(comment) };
}

function shorten(text: string): string {
  return text.length <= MAX_TEXT ? text : `${text.slice(0, MAX_TEXT - 1)}…`;
}
