import type { Relabeling } from '@tandem/prometheus/relabel';
import { isFarAhead, type Label } from '@tandem/prometheus/series';
import { labelsKey } from '@tandem/promql';
import { relabelingOf } from '@tandem/remote-write/relabel-config';

import type { Destination, OutgoingAlert } from './destination.ts';
import type { Notice } from './notices.ts';
import { outgoingLabels } from './outgoing-labels.ts';
import type { NotifierSettings } from './settings.ts';

/** Prometheus' batch size, and the number of resend periods for which its alerts are valid. */
const BATCH = 256;
const VALID_PERIODS = 4;
/** An alert that ended before its turn is still sent as firing for this long, unless the destination was down. */
const SHORT_ALERT_MS = 60_000;
/** Its resolution then follows after as long as it had fired, but no later than this. */
const MAX_REPLAY_MS = 10_000;

export type DropReason = 'over' | 'refused' | 'expired';

export interface SenderObserver {
  sent(alerts: number): void;
  failed(alerts: number, error: unknown): void;
  dropped(reason: DropReason, alerts: number, problem?: string): void;
}

/** The last that a destination has been told about an alert. */
interface Told {
  readonly key: string;
  readonly tenant: string;
  readonly alert: OutgoingAlert;
  readonly isFiring: boolean;
  readonly atMs: number;
  readonly evaluatedAtMs: number;
  /** The time before which its resolution is not sent. */
  readonly firesUntilMs?: number;
  /** Whether it was over before the destination could be told, so that nothing was sent. */
  readonly isMissed?: boolean;
}

interface Identity {
  readonly key: string;
  readonly labels: readonly Label[];
}

/**
 * Keeps one destination up to date. It has no queue: each round sends the difference between the notices and what the
 * destination has been told, so an outage of any length costs no memory and ends with the present state.
 */
export class AlertSender {
  destination: Destination;
  readonly #observer: SenderObserver;
  #startedAtMs: number;
  #inheritedAtMs: number;
  readonly #told = new Map<string, Told>();
  /** The tenants whose last request failed. Without a tenant header, all are the empty string. */
  #failing = new Set<string>();
  /** The result of relabeling, by the notice's id. */
  #identities = new Map<string, Identity | undefined>();
  #compiled: { readonly from: readonly object[]; readonly relabeling: Relabeling | undefined } | undefined;

  /** @param times `inheritedAtMs` is when another sender last kept the destination up to date */
  constructor(
    destination: Destination,
    observer: SenderObserver,
    times: { readonly startedAtMs: number; readonly inheritedAtMs: number },
  ) {
    this.destination = destination;
    this.#observer = observer;
    this.#startedAtMs = times.startedAtMs;
    this.#inheritedAtMs = times.inheritedAtMs;
  }

  /** Sends what is due, and returns whether all of it has arrived. */
  async round(
    notices: readonly Notice[],
    settings: NotifierSettings,
    { nowMs, signal }: { readonly nowMs: number; readonly signal: AbortSignal },
  ): Promise<boolean> {
    // The clock may have been ahead, so no remembered time is taken to lie in the future.
    this.#startedAtMs = Math.min(this.#startedAtMs, nowMs);
    this.#inheritedAtMs = Math.min(this.#inheritedAtMs, nowMs);
    for (const [key, told] of this.#told) {
      if (!isFarAhead(told.atMs, nowMs)) continue;
      const alert = { ...told.alert, startsAtMs: Math.min(told.alert.startsAtMs, nowMs) };
      this.#told.set(key, { ...told, alert, atMs: -Infinity, evaluatedAtMs: -Infinity, firesUntilMs: 0 });
    }
    const byTenant = Map.groupBy(this.#due(notices, settings, nowMs), (due) => this.#addresseeOf(due));
    const results = await Promise.all(Array.from(byTenant, ([tenant, due]) => this.#send(due, tenant, signal)));
    this.#failing = new Set([...byTenant.keys()].filter((_, index) => results[index] !== true));
    return this.#failing.size === 0;
  }

  #addresseeOf({ tenant }: { readonly tenant: string }): string {
    return this.destination.config.tenant_header === undefined ? '' : tenant;
  }

  async #send(due: readonly Told[], tenant: string, signal: AbortSignal): Promise<boolean> {
    for (let from = 0; from < due.length; from += BATCH) {
      const batch = due.slice(from, from + BATCH);
      const alerts = batch.map(({ alert }) => alert);
      try {
        const refusal = await this.destination.post(alerts, tenant, signal);
        if (refusal !== undefined) this.#observer.dropped('refused', refusal.alerts, refusal.problem);
        this.#observer.sent(batch.length - (refusal?.alerts ?? 0));
      } catch (error) {
        if (!signal.aborted) this.#observer.failed(due.length - from, error);
        return false;
      }
      for (const told of batch) this.#told.set(told.key, told);
    }
    return true;
  }

  #due(notices: readonly Notice[], settings: NotifierSettings, nowMs: number): readonly Told[] {
    const wanted = this.#identify(notices, settings);
    const due: Told[] = [];
    for (const [key, told] of this.#told) {
      if (wanted.has(key)) continue;
      const hasExpired = told.isFiring && told.alert.endsAtMs <= nowMs;
      if (hasExpired) this.#observer.dropped('expired', 1);
      if (!told.isFiring || hasExpired) this.#told.delete(key);
      // Its rule or its cause has gone, or a reload has changed its labels.
      else
        due.push({
          ...told,
          isFiring: false,
          alert: { ...told.alert, endsAtMs: Math.max(told.alert.startsAtMs, nowMs) },
        });
    }
    for (const [key, { notice, labels }] of wanted) {
      const next = this.#next(notice, this.#told.get(key), settings, nowMs);
      if (next === undefined) continue;
      const { tenant, annotations, firedAtMs: startsAtMs, evaluatedAtMs, page } = notice;
      const { endsAtMs, ...rest } = next;
      const alert = { labels, annotations, startsAtMs, endsAtMs, generatorUrl: `${settings.externalUrl}/${page()}` };
      const told = { key, tenant, alert, atMs: nowMs, evaluatedAtMs, ...rest };
      if (told.isMissed !== true) due.push(told);
      else {
        this.#told.set(key, told);
        this.#observer.dropped('over', 1);
      }
    }
    // In a storm, news must not wait behind repetitions.
    const isNews = ({ key, isFiring }: Told): number => Number(isFiring && this.#told.get(key)?.isFiring !== true);
    return due.sort((a, b) => isNews(b) - isNews(a));
  }

  /** Returns what to tell about an alert now, if anything. */
  #next(
    notice: Notice,
    told: Told | undefined,
    { alerting }: NotifierSettings,
    nowMs: number,
  ): (Pick<Told, 'isFiring' | 'firesUntilMs' | 'isMissed'> & { readonly endsAtMs: number }) | undefined {
    const { end, firedAtMs, announcedAtMs, confirmedAtMs } = notice;
    const periodMs = Math.max(alerting.resend_delay, notice.intervalMs);
    const isKnown = told?.alert.startsAtMs === firedAtMs;
    const isTime = Math.abs(notice.evaluatedAtMs - (told?.evaluatedAtMs ?? -Infinity)) >= alerting.resend_delay;
    const toleratedMs = (notice.isHeld === true ? nowMs : confirmedAtMs) + alerting.outage_tolerance;
    const survivesMs = this.destination.config.survive_outages && !notice.isDeadMansSwitch ? toleratedMs : 0;
    const firing = { isFiring: true, endsAtMs: Math.max(nowMs + VALID_PERIODS * periodMs, survivesMs) };
    if (end === undefined) {
      if (notice.isLate) {
        if (notice.isDeadMansSwitch || nowMs > toleratedMs) return undefined;
        // An alert that has expired at the destination would page anew, although it may be over.
        const inheritedMs = Math.max(this.#inheritedAtMs, confirmedAtMs) + (VALID_PERIODS - 1) * periodMs;
        if (nowMs >= (told?.alert.endsAtMs ?? Math.max(inheritedMs, survivesMs))) return undefined;
      }
      return isKnown && told.isFiring && !isTime && nowMs - told.atMs < 2 * periodMs ? undefined : firing;
    }
    // A removed group ends its alerts at a time that may not have come yet.
    const resolved = { isFiring: false, endsAtMs: Math.max(firedAtMs, Math.min(end.resolvedAtMs, nowMs)) };
    if (told?.isFiring === true) return nowMs >= (told.firesUntilMs ?? 0) ? resolved : undefined;
    if (isKnown) return end.isRepeated && isTime ? resolved : undefined;
    // The sender before has told of what ended in its time.
    if (announcedAtMs <= this.#startedAtMs)
      return end.isRepeated || end.endedAtMs >= this.#inheritedAtMs ? resolved : undefined;
    const wasDown = this.#failing.has(this.#addresseeOf(notice));
    if (wasDown || nowMs - end.endedAtMs > SHORT_ALERT_MS) return { ...resolved, isMissed: true };
    return { ...firing, firesUntilMs: nowMs + Math.min(end.resolvedAtMs - firedAtMs, MAX_REPLAY_MS) };
  }

  /** Relabels the notices. Where that makes one alert of several, it fires as long as any of them does. */
  #identify(
    notices: readonly Notice[],
    settings: NotifierSettings,
  ): ReadonlyMap<string, { readonly notice: Notice; readonly labels: readonly Label[] }> {
    const { config } = this.destination;
    if (this.#compiled?.from[0] !== settings || this.#compiled.from[1] !== config) {
      const relabeling = relabelingOf([...settings.alerting.alert_relabel_configs, ...config.alert_relabel_configs]);
      this.#compiled = { from: [settings, config], relabeling };
      this.#identities.clear();
    }
    const { relabeling } = this.#compiled;
    const identityOf = (notice: Notice): Identity | undefined => {
      const known = this.#identities.get(notice.id);
      if (known !== undefined || this.#identities.has(notice.id)) return known;
      const labels = outgoingLabels(notice, settings, relabeling);
      const prefix = config.tenant_header === undefined ? '' : `${notice.tenant}/`;
      const identity = labels && { labels, key: prefix + labelsKey(labels) };
      this.#identities.set(notice.id, identity);
      return identity;
    };
    const wanted = new Map<string, { notice: Notice; labels: readonly Label[] }>();
    for (const notice of notices) {
      const identity = identityOf(notice);
      if (identity === undefined) continue;
      const rival = wanted.get(identity.key)?.notice;
      if (rival === undefined || endTimeOf(notice) > endTimeOf(rival)) {
        wanted.set(identity.key, { notice, labels: identity.labels });
      }
    }
    if (this.#identities.size > notices.length) {
      this.#identities = new Map(notices.map(({ id }) => [id, this.#identities.get(id)]));
    }
    return wanted;
  }
}

function endTimeOf({ end }: Notice): number {
  return end?.resolvedAtMs ?? Infinity;
}
