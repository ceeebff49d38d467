import type { Alert } from '../alerting/snapshot.ts';
import { labelValue } from '../engine/grouping.ts';
import type { Activity, ClusterActivity } from './cluster-activity.ts';
import type { NotifierSettings } from './settings.ts';

const CONSTANT = /^[\s(]*(?:vector\s*\(\s*[\d.]+\s*\)|[\d.]+)[\s)]*$/u;

/** How the clusters from which an alert's series come are doing. */
interface ClusterSilence {
  /** When any of them last sent, Unix ms. */
  readonly heardAtMs: number;
  readonly isQuiet: boolean;
  /** Whether the alert has resolved only since they fell silent. */
  readonly isCause: boolean;
  /** Whether it began only after they fell silent, as one of `absent` does. */
  readonly isSymptom: boolean;
}

export function silenceBehind(
  alert: Pick<Alert, 'labels' | 'activeAtMs' | 'resolvedAtMs'>,
  tenant: string,
  view: {
    readonly clusters: Pick<ClusterActivity, 'sourcesOf'>;
    readonly settings: Pick<NotifierSettings, 'clusterLabelOf' | 'announceMs'>;
  },
  nowMs: number,
): ClusterSilence {
  const sources = view.clusters.sourcesOf(tenant, labelValue(alert.labels, view.settings.clusterLabelOf(tenant)));
  const heardAtMs = Math.max(...sources.map((source) => source.heardAtMs));
  const quietFromMs = Math.max(...sources.map((source) => quietFrom(source, view.settings)));
  const isQuiet = sources.length > 0 && nowMs > quietFromMs;
  const isCause = isQuiet && (alert.resolvedAtMs ?? 0) > heardAtMs;
  return { heardAtMs, isQuiet, isCause, isSymptom: alert.activeAtMs >= quietFromMs };
}

/** Returns the time from which a cluster that has not been heard again is known to have paused. */
export function quietFrom(
  { heardAtMs, usualGapMs }: Activity,
  { announceMs }: Pick<NotifierSettings, 'announceMs'>,
): number {
  return heardAtMs + announceMs + usualGapMs;
}

/** Whether a rule fires only to show that rules are evaluated. Its alerts are never held. */
export function isConstant(expression: string): boolean {
  return CONSTANT.test(expression);
}
