import {
  clusterOfSeries,
  fingerprintOf,
  type Label,
  namingLabels,
  pairOfSeries,
  partsOfName,
  RESOURCE_LABEL,
  SITE_LABEL,
} from '@tandem/prometheus/series';
import { labelsOf, labelValue } from '@tandem/promql';
import { MISSING_CLUSTERS, RESOLVED_RETENTION_MS } from '@tandem/rules/alerts';
import { z } from 'zod';

import type { AlertBoard } from './alert-board.ts';
import type { Activity, ClusterActivity } from './cluster-activity.ts';
import { alertIdOf } from './outgoing-labels.ts';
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
  /** Whether it cannot be confirmed because of its cluster. No tolerance runs out then. */
  readonly isHeld?: boolean;
  /** Whether it should have been confirmed again by now. */
  readonly isLate: boolean;
  /** Whether it fires in order to show that rules are evaluated, so that it must end when they are not. */
  readonly isDeadMansSwitch: boolean;
  readonly end?:
    | { readonly resolvedAtMs: number; readonly endedAtMs: number; readonly isRepeated: boolean }
    | undefined;
}

/** What one sender of alerts leaves to the next. Times are Unix ms. */
export const handoverSchema = z.object({
  /** When it was last at work. */
  aliveAtMs: z.number(),
  /** When it last reported a silent cluster. */
  silentAtMs: z.number().optional(),
  /** The hashes of the clusters that it had lately reported, unless they were too many. */
  silentHashes: z.array(z.number()).optional(),
});
export type Handover = z.infer<typeof handoverSchema>;

const SILENT_CLUSTER_ALERT = 'TandemClusterSilent';
/** A rule that fires only to show that rules are evaluated. */
const CONSTANT = /^[\s(]*(?:vector\s*\(\s*[\d.]+\s*\)|[\d.]+)[\s)]*$/u;
/** The resolution of a silent cluster's alert has reached the destinations after this time. */
const DELIVERY_MS = 60_000;
/** This many hashes fit into a claim's progress. */
const MAX_SILENT_HASHES = 200;

interface View {
  readonly board: Pick<AlertBoard, 'groups' | 'isStopped'>;
  readonly clusters: Pick<ClusterActivity, 'byId' | 'gone'>;
  readonly settings: NotifierSettings;
  /** Rules do not see the present then, and a silence is not the cluster's fault. */
  readonly isLogFull?: boolean;
}

/** Decides what to say: the alerts of the rules, and one for each silent cluster. */
export class Notices {
  readonly #before: Handover;
  #startedAtMs: number;
  /** The number of alerts that fire as they last did, because their cluster is silent or behind. */
  held = 0;
  #fullAtMs = -Infinity;
  #silentAtMs: number | undefined;
  /** When each cluster was last reported as silent, by its hash. */
  readonly #reportedAtMs: Map<number, number>;

  constructor(before: Handover, startedAtMs: number) {
    this.#before = before;
    this.#startedAtMs = startedAtMs;
    this.#silentAtMs = before.silentAtMs;
    this.#reportedAtMs = new Map(before.silentHashes?.map((hash) => [hash, before.silentAtMs ?? 0]));
  }

  handover(nowMs: number): Handover {
    const reported = this.#reportedAtMs;
    for (const [hash, atMs] of reported) if (atMs <= nowMs - DELIVERY_MS) reported.delete(hash);
    return {
      aliveAtMs: nowMs,
      silentAtMs: this.#silentAtMs,
      silentHashes: reported.size > MAX_SILENT_HASHES ? undefined : [...reported.keys()],
    };
  }

  current(view: View, nowMs: number): readonly Notice[] {
    const notices: Notice[] = [];
    this.held = 0;
    this.#startedAtMs = Math.min(this.#startedAtMs, nowMs);
    const { isLogFull = false } = view;
    this.#fullAtMs = isLogFull ? nowMs : Math.min(this.#fullAtMs, nowMs);
    for (const group of view.board.groups) {
      if (group.announced.size === 0) continue;
      const { tenant, timeMs: evaluatedAtMs, intervalMs, appendedAtMs } = group.present;
      const isGroupLate = group.isLate(nowMs);
      const isStopped = view.board.isStopped(group, nowMs);
      for (const announced of group.announced.values()) {
        const { id, announcedAtMs, endedAtMs, rule, alert, isPendingAgain } = announced;
        if (nowMs - (endedAtMs ?? nowMs) > RESOLVED_RETENTION_MS || announced.isUnlisted === true) continue;
        const { labels, annotations, firedAtMs = 0, resolvedAtMs = 0 } = alert;
        const isDeadMansSwitch = CONSTANT.test(rule.expression);
        const isMissing = isStopped || isOfMissingCluster(alert, view.settings.clusterLabelOf(tenant));
        if (isMissing && endedAtMs === undefined && !isDeadMansSwitch) this.held++;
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
          confirmedAtMs: announced.confirmedAtMs,
          isHeld: isStopped || announced.awaitsCluster,
          page: () => whyPage(labels, tenant, firedAtMs),
          isLate:
            isGroupLate || announced.confirmedAtMs < appendedAtMs || ((isMissing || isLogFull) && isDeadMansSwitch),
          isDeadMansSwitch,
          end: endedAtMs === undefined ? undefined : { resolvedAtMs, endedAtMs, isRepeated },
        });
      }
    }
    for (const [id, activity] of view.clusters.byId) notices.push(...this.#ofCluster(id, activity, view, nowMs));
    // The sender before may have stopped just as a silent cluster was retired, without resolving its alert.
    const gone = nowMs - this.#startedAtMs < DELIVERY_MS ? view.clusters.gone : [];
    for (const [id, activity] of gone) notices.push(...this.#ofCluster(id, activity, view, nowMs));
    return notices;
  }

  #ofCluster(id: string, activity: Activity, { settings }: View, nowMs: number): readonly Notice[] {
    const { after: afterMs, labels: extra } = settings.alerting.silent_cluster;
    const { tenant, cluster, heardAtMs, unheardMs = 0 } = activity;
    const firedAtMs = heardAtMs + afterMs;
    const { aliveAtMs, silentAtMs = -Infinity, silentHashes } = this.#before;
    const hadSilent = silentAtMs > aliveAtMs - DELIVERY_MS && (silentHashes?.includes(hashOf(id)) ?? true);
    // A sender that was refused gets the whole time again. An alert that fires already goes on.
    const wasRefused = nowMs - this.#fullAtMs < afterMs && !hadSilent && !this.#reportedAtMs.has(hashOf(id));
    const isSilent = isCovered(activity, settings) && unheardMs >= afterMs && !wasRefused;
    const hasReturned = unheardMs === 0 && heardAtMs > silentAtMs - afterMs;
    const mayHaveFired = hadSilent && hasReturned && nowMs - this.#startedAtMs < DELIVERY_MS;
    if (!isSilent && !mayHaveFired) return [];
    if (isSilent) {
      this.#silentAtMs = nowMs;
      this.#reportedAtMs.set(hashOf(id), nowMs);
    }
    const naming = namingOf(cluster, settings.clusterLabelOf(tenant));
    const labels = labelsOf(Object.entries({ ...extra, alertname: SILENT_CLUSTER_ALERT, ...naming }));
    const annotations = {
      summary: `No ${activity.isAgent === true ? 'agent' : 'replica'} of cluster ${cluster} is sending samples.`,
      description: `Tandem last heard from it at about ${new Date(heardAtMs).toISOString()}. Its alerts stay as they were, and no new ones fire. If it is gone for good, or goes on without "up", retire it with "tandem ha retire". If the name is only a label of some scrape targets, add it to dedup.names.labels.`,
      runbook: runbookLink(SILENT_CLUSTER_ALERT, settings.externalUrl),
    };
    const notice = {
      id,
      tenant,
      labels,
      annotations: labelsOf(Object.entries(annotations)),
      page: () => '#/pairs',
      firedAtMs,
      ...builtInAt(nowMs),
    };
    if (isSilent) return [notice];
    const atMs = this.#startedAtMs;
    const end = { resolvedAtMs: Math.max(atMs, heardAtMs), endedAtMs: atMs, isRepeated: false };
    return [{ ...notice, firedAtMs: atMs - 1, announcedAtMs: -Infinity, end }];
  }
}

function isOfMissingCluster(
  { labels, annotations }: Pick<Notice, 'labels' | 'annotations'>,
  clusterLabel: string,
): boolean {
  const missing = labelValue(annotations, MISSING_CLUSTERS);
  if (missing === '') return false;
  return missing === clusterOfSeries(labels, clusterLabel) || missing === pairOfSeries(labels, clusterLabel);
}

/** Returns the labels that name a cluster in its alert. Those of an Operator's pair are the ones that its series have. */
function namingOf(cluster: string, clusterLabel: string): Readonly<Record<string, string>> {
  const parts = namingLabels(clusterLabel).length > 1 && !cluster.startsWith('/') ? partsOfName(cluster) : undefined;
  return parts === undefined
    ? { [clusterLabel]: cluster }
    : { [SITE_LABEL]: parts.site, [RESOURCE_LABEL]: parts.resource };
}

/** An alert that no rule produces is confirmed in each round. */
export function builtInAt(
  nowMs: number,
): Omit<Notice, 'id' | 'tenant' | 'labels' | 'annotations' | 'page' | 'firedAtMs'> {
  return {
    announcedAtMs: nowMs,
    evaluatedAtMs: nowMs,
    intervalMs: 0,
    confirmedAtMs: nowMs,
    isLate: false,
    isDeadMansSwitch: false,
  };
}

/** Returns the link that a built-in alert carries to its runbook section, on Tandem's own web server at `externalUrl`. */
export function runbookLink(alertName: string, externalUrl: string): string {
  return `${externalUrl}/docs/runbook.md#${alertName.toLowerCase()}`;
}

/** Whether the built-in alert fires for a cluster, or will if its silence goes on. */
export function isCovered({ unheardMs }: Activity, { isEnabled, alerting }: NotifierSettings): boolean {
  return isEnabled && alerting.silent_cluster.after > 0 && unheardMs !== undefined;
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
