import { fingerprintOf, type Label } from '@tandem/prometheus/series';

import { labelValue } from '../engine/grouping.ts';
import { RESOLVED_RETENTION_MS } from './alert-board.ts';
import type { Activity, ClusterActivity } from './cluster-activity.ts';
import { isConstant, quietFrom, silenceBehind } from './cluster-silence.ts';
import type { DedupProgress } from './dedup-progress.ts';
import type { Announced, AnnouncedAlerts } from './announced-alerts.ts';
import { alertIdOf, labelsOf } from './outgoing-labels.ts';
import type { NotifierSettings } from './settings.ts';

/** An alert as every destination should know it. Times are Unix ms. */
export interface Notice {
  readonly id: string;
  readonly tenant: string;
  readonly labels: readonly Label[];
  readonly annotations: readonly Label[];
  /** Returns the page of the console that it links to. Most rounds send nothing, and do not need it. */
  readonly page: () => string;
  readonly firedAtMs: number;
  readonly announcedAtMs: number;
  /** The evaluations set the rhythm of resends, as they do in Prometheus. */
  readonly evaluatedAtMs: number;
  readonly intervalMs: number;
  /** When it was last known to be as it is. */
  readonly confirmedAtMs: number;
  /** Whether it should have been confirmed again by now. */
  readonly isLate: boolean;
  /** Whether it fires in order to show that rules are evaluated, so that it must end when they are not. */
  readonly isDeadMansSwitch: boolean;
  readonly end?:
    | { readonly resolvedAtMs: number; readonly endedAtMs: number; readonly isRepeated: boolean }
    | undefined;
}

/** What one sender of alerts leaves to the next. Times are Unix ms. */
export interface Handover {
  /** When it was last at work. */
  readonly aliveAtMs: number;
  /** When the oldest alert that it held had ended. */
  readonly heldSinceMs?: number | undefined;
  /** When it last reported a silent cluster. */
  readonly silentAtMs?: number | undefined;
  /** The hashes of the clusters that it had lately reported, unless they were too many. */
  readonly silentHashes?: readonly number[] | undefined;
}

const SILENT_CLUSTER_ALERT = 'TandemClusterSilent';
/** A cluster that returns gets up to this long to fill the windows of its rules. */
const REFILL_MS = 60_000;
/** The resolution of a silent cluster's alert has reached the destinations after this time. */
const DELIVERY_MS = 60_000;
/** This many hashes fit into a claim's progress. */
const MAX_SILENT_HASHES = 200;

/** The hold on a resolved alert. Once its cluster sends again, it lasts up to an evaluation time. */
type Hold = { readonly silentSinceMs: number; untilMs?: number } | 'free';

interface View {
  readonly groups: readonly AnnouncedAlerts[];
  readonly clusters: Pick<ClusterActivity, 'byId' | 'sourcesOf'>;
  readonly settings: NotifierSettings;
  readonly dedup: Pick<DedupProgress, 'hasRead'>;
}

/** Decides what to say: the alerts of the rules, except for the resolutions that only a silent cluster causes. */
export class Notices {
  readonly #before: Handover;
  readonly #startedAtMs: number;
  readonly #holds = new WeakMap<Announced, Hold>();
  #held: readonly Announced[] = [];
  #silentAtMs: number | undefined;
  /** When each cluster was last reported as silent, by its hash. */
  readonly #reportedAtMs: Map<number, number>;

  constructor(before: Handover, startedAtMs: number) {
    this.#before = before;
    this.#startedAtMs = startedAtMs;
    this.#silentAtMs = before.silentAtMs;
    this.#reportedAtMs = new Map(before.silentHashes?.map((hash) => [hash, before.silentAtMs ?? 0]));
  }

  get held(): number {
    return this.#held.length;
  }

  handover(nowMs: number): Handover {
    const sinceMs = this.#held.reduce((oldest, { endedAtMs = nowMs }) => Math.min(oldest, endedAtMs), Infinity);
    const reported = this.#reportedAtMs;
    for (const [hash, atMs] of reported) if (atMs <= nowMs - DELIVERY_MS) reported.delete(hash);
    return {
      aliveAtMs: nowMs,
      heldSinceMs: this.held > 0 ? sinceMs : undefined,
      silentAtMs: this.#silentAtMs,
      silentHashes: reported.size > MAX_SILENT_HASHES ? undefined : [...reported.keys()],
    };
  }

  current(view: View, nowMs: number): readonly Notice[] {
    const held: Announced[] = [];
    const notices: Notice[] = [];
    for (const group of view.groups) {
      const { tenant, timeMs: evaluatedAtMs, intervalMs, appendedAtMs } = group.present;
      const isGroupLate = group.isLate(nowMs);
      for (const announced of group.announced.values()) {
        const { id, announcedAtMs, endedAtMs, rule, alert, isPendingAgain } = announced;
        const isDeadMansSwitch = isConstant(rule.expression);
        const isHeld = endedAtMs !== undefined && !isDeadMansSwitch && this.#isHeld(announced, group, view, nowMs);
        if (isHeld) held.push(announced);
        else if (nowMs - (endedAtMs ?? nowMs) > RESOLVED_RETENTION_MS) continue;
        const { labels, annotations, firedAtMs = 0, resolvedAtMs = 0 } = alert;
        const isRepeated = !isPendingAgain && evaluatedAtMs - resolvedAtMs < RESOLVED_RETENTION_MS;
        notices.push({
          id,
          tenant,
          labels,
          annotations,
          firedAtMs,
          announcedAtMs,
          evaluatedAtMs,
          intervalMs,
          confirmedAtMs: isHeld ? nowMs : announced.confirmedAtMs,
          page: () => whyPage(labels, tenant, firedAtMs),
          isLate: !isHeld && (isGroupLate || announced.confirmedAtMs < appendedAtMs),
          isDeadMansSwitch,
          end: endedAtMs === undefined || isHeld ? undefined : { resolvedAtMs, endedAtMs, isRepeated },
        });
      }
    }
    this.#held = held;
    for (const [id, activity] of view.clusters.byId) notices.push(...this.#ofCluster(id, activity, view, nowMs));
    return notices;
  }

  #isHeld(announced: Announced, { present, newest }: AnnouncedAlerts, view: View, nowMs: number): boolean {
    if (this.#holds.get(announced) === 'free') return false;
    const { alert, endedAtMs = nowMs, isPendingAgain } = announced;
    const { heardAtMs, isQuiet, isCause, isSymptom } = silenceBehind(alert, present.tenant, view, nowMs);
    const { aliveAtMs, heldSinceMs = Infinity } = this.#before;
    const wasResolved = endedAtMs < Math.min(aliveAtMs, heldSinceMs);
    // The cluster's return ends what its silence has caused, so such an alert waits for no window to fill.
    const first = { silentSinceMs: heardAtMs, ...(isSymptom && { untilMs: -Infinity }) };
    const hold: Hold = this.#holds.get(announced) ?? (isCause && !wasResolved ? first : 'free');
    let isHeld = hold !== 'free' && !newest.isFinal && nowMs < endedAtMs + view.settings.alerting.silent_cluster.hold;
    if (hold !== 'free' && !isQuiet) {
      hold.untilMs ??= heardAtMs + Math.min(REFILL_MS, heardAtMs - hold.silentSinceMs);
      // An alert that is pending again would page a second time if it resolved now.
      isHeld &&= isPendingAgain || present.timeMs < hold.untilMs;
    }
    this.#holds.set(announced, isHeld ? hold : 'free');
    return isHeld;
  }

  #ofCluster(id: string, activity: Activity, { settings, dedup }: View, nowMs: number): readonly Notice[] {
    const { after: afterMs, labels: extra } = settings.alerting.silent_cluster;
    const { tenant, cluster, heardAtMs } = activity;
    const firedAtMs = Math.max(heardAtMs + afterMs, quietFrom(activity, settings));
    const { aliveAtMs, silentAtMs = -Infinity, silentHashes } = this.#before;
    const hadSilent = silentAtMs > aliveAtMs - DELIVERY_MS && (silentHashes?.includes(hashOf(id)) ?? true);
    // After an outage of Tandem itself every cluster looks silent, until its senders have tried again.
    const isWatched = (hadSilent && firedAtMs < aliveAtMs) || nowMs - this.#startedAtMs > firedAtMs - heardAtMs;
    const isSilent =
      settings.isEnabled &&
      afterMs > 0 &&
      nowMs > firedAtMs &&
      isWatched &&
      dedup.hasRead(activity.partition, firedAtMs);
    const mayHaveFired = hadSilent && nowMs <= firedAtMs && nowMs - this.#startedAtMs < DELIVERY_MS;
    if (!isSilent && !mayHaveFired) return [];
    if (isSilent) {
      this.#silentAtMs = nowMs;
      this.#reportedAtMs.set(hashOf(id), nowMs);
    }
    const labels = { ...extra, alertname: SILENT_CLUSTER_ALERT, [settings.clusterLabelOf(tenant)]: cluster };
    const annotations = {
      summary: `No replica of cluster ${cluster} is sending samples.`,
      description: `Tandem last heard from it at about ${new Date(heardAtMs).toISOString()}. Its alerts can neither fire nor be trusted to resolve.`,
    };
    const notice = {
      ...{ id, tenant, labels: labelsOf(labels), annotations: labelsOf(annotations), page: () => '#/pairs' },
      ...{ firedAtMs, announcedAtMs: nowMs, evaluatedAtMs: nowMs, intervalMs: 0, confirmedAtMs: nowMs },
      ...{ isLate: false, isDeadMansSwitch: false },
    };
    if (isSilent) return [notice];
    const atMs = this.#startedAtMs;
    const end = { resolvedAtMs: atMs, endedAtMs: atMs, isRepeated: false };
    return [{ ...notice, firedAtMs: atMs - 1, announcedAtMs: -Infinity, end }];
  }
}

function hashOf(clusterId: string): number {
  return fingerprintOf([{ name: 'cluster', value: clusterId }]).low;
}

function whyPage(labels: readonly Label[], tenant: string, firedAtMs: number): string {
  const query = {
    alert: labelValue(labels, 'alertname'),
    id: alertIdOf(labels),
    tenant,
    at: new Date(firedAtMs).toISOString(),
  };
  return `#/rules/why?${new URLSearchParams(query).toString()}`;
}
