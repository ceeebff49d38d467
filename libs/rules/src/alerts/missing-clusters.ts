// What becomes of alerts while clusters are missing (rollup's SPEC.md, "Missing clusters").
import {
  clusterOfSeries,
  type Label,
  namingLabels,
  pairOfSeries,
  partialNamesOf,
  partsOfSeries,
} from '@tandem/prometheus/series';
import { labelValue, sortedByName } from '@tandem/promql';

import { alertsOnAbsence, ownLabelsOf } from '../plan/concerns.ts';
import type { PlannedRule } from '../plan/planned-group.ts';
import type { Origins } from '../plan/program.ts';
import { type Alert, keyOf, stateOf } from './alert.ts';
import type { Result } from './expand-results.ts';
import { LabelIndex } from './label-index.ts';

/** The annotation that names the clusters which an alert's evaluation has lacked. */
export const MISSING_CLUSTERS = 'missing_clusters';
const MAX_NAMED = 20;

export interface Missing {
  readonly label: string;
  /** When each was last live, Unix ms. */
  readonly clusters: ReadonlyMap<string, number>;
  /** Whether they are all the senders of the tenant. */
  readonly areAll: boolean;
}

type Results = ReadonlyMap<string, Result>;

interface Found {
  readonly planned: PlannedRule;
  readonly timeMs: number;
  readonly before: readonly Alert[];
  readonly results: Results;
  readonly origins: () => Origins | undefined;
}

/** Whose series an alert may come from. It is `both` if they are those of missing clusters and of other senders. */
type Concern = 'missing' | 'both' | 'live';

/**
 * Returns a rule's next alerts. If an alert's series all come from missing clusters, rollup keeps its state and starts
 * no new one. If some come from other senders, rollup lets it start and fire as Prometheus would. It only does not
 * resolve such an alert if that was already active when the clusters went missing.
 *
 * @param next evaluates the alerts that are not held
 */
export function withoutMissing(
  found: Found,
  missing: Missing,
  next: (before: readonly Alert[], results: Results) => readonly Alert[],
): readonly Alert[] {
  const { planned, timeMs, before, results } = found;
  const { clusters } = missing;
  let origins: Origins | undefined;
  const originsOnce = (): Origins | undefined => (origins ??= found.origins());
  const names = new MissingNames(missing, originsOnce);
  const concernOf = concernsOf({ ...found, origins: originsOnce }, missing, names);
  const newestMs = Math.max(...clusters.values());
  const stays = (alert: Alert): boolean => {
    const cluster = names.clusterOf(alert.labels);
    const state = stateOf(alert);
    const isOutdated = timeMs - (clusters.get(cluster) ?? newestMs) > (planned.rule.alerting?.forMs ?? 0);
    if (state === 'resolved' || (state === 'pending' && isOutdated)) return false;
    if (state === 'pending' || cluster !== '') return concernOf(alert) === 'missing';
    if (results.has(keyOf(alert))) return false;
    return concernOf(alert) === 'missing' || (concernOf(alert) === 'both' && alert.activeAtMs <= newestMs);
  };
  const held = new Set(before.filter(stays));
  const evaluated = before.filter((alert) => !held.has(alert));
  const firing = new Set(evaluated.filter((alert) => stateOf(alert) === 'firing').map(keyOf));
  const counting = [...results].filter(([key, result]) => firing.has(key) || concernOf(result) !== 'missing');
  return [...next(evaluated, new Map(counting)), ...held].map((alert) => withAnnotation(alert, clusters, names));
}

/** Reads from an alert's labels whether it is of a missing cluster. */
class MissingNames {
  readonly #missing: Missing;
  readonly #partial: ReadonlySet<string>;
  #listed: string | undefined;
  readonly #origins: Found['origins'];
  /** The names that the series of missing clusters bear. They differ from a cluster's own if its URL gives that. */
  #borne: ReadonlySet<string> | undefined;

  constructor(missing: Missing, origins: Found['origins']) {
    this.#missing = missing;
    this.#origins = origins;
    this.#partial = new Set([...missing.clusters.keys()].flatMap(partialNamesOf));
  }

  /** The first of their names, and the number of the others. */
  get listed(): string {
    return (this.#listed ??= namesOf(this.#missing.clusters));
  }

  /** Returns the cluster that the labels name, or an empty name if they leave it open. */
  clusterOf(labels: readonly Label[]): string {
    const { label, clusters } = this.#missing;
    const cluster = clusterOfSeries(labels, label);
    const named = [cluster, pairOfSeries(labels, label)].find((name) => clusters.has(name));
    if (named !== undefined) return named;
    if (labelValue(labels, label) === '' || this.isPartial(labels)) return '';
    this.#borne ??= new Set(this.#origins()?.missing.map((series) => clusterOfSeries(series.labels, label)));
    return this.#borne.has(cluster) && !this.#partial.has(cluster) ? '' : cluster;
  }

  /**
   * Whether the labels have only a part of a missing pair's name. While `eu//monitoring/k8s` is missing, an alert with
   * `cluster="eu"` and no `prometheus` may be of that pair, or of another in `eu`.
   */
  isPartial(labels: readonly Label[]): boolean {
    if (namingLabels(this.#missing.label).length === 1) return false;
    const { site, resource } = partsOfSeries(labels);
    if (site !== '') return resource === '' && this.#partial.has(site);
    return this.#partial.has(resource);
  }
}

function concernsOf(
  { planned, origins }: Found,
  { clusters, areAll }: Missing,
  names: MissingNames,
): (alert: Result) => Concern {
  const readsSeries = (planned.leaves?.length ?? 0) + (planned.historyLeaves?.length ?? 0) > 0;
  let known: { readonly missing: LabelIndex; readonly live: LabelIndex; readonly selectsLive: boolean } | undefined;
  const index = (): NonNullable<typeof known> => {
    const { missing = [], live = [], selectsLive = false } = origins() ?? {};
    const ignored = ownLabelsOf(planned);
    return {
      missing: new LabelIndex(missing, ignored),
      live: new LabelIndex(live, ignored),
      selectsLive: selectsLive && alertsOnAbsence(planned),
    };
  };
  return ({ labels }) => {
    const cluster = names.clusterOf(labels);
    if (cluster !== '') return clusters.has(cluster) ? 'missing' : 'live';
    if (areAll) return readsSeries ? 'missing' : 'live';
    known ??= index();
    if (!known.missing.agreesWith(labels)) return names.isPartial(labels) ? 'both' : 'live';
    return known.selectsLive || known.live.agreesWith(labels) ? 'both' : 'missing';
  };
}

function withAnnotation(alert: Alert, clusters: Missing['clusters'], names: MissingNames): Alert {
  const cluster = names.clusterOf(alert.labels);
  if (stateOf(alert) === 'resolved' || (cluster !== '' && !clusters.has(cluster))) return alert;
  const others = alert.annotations.filter(({ name }) => name !== MISSING_CLUSTERS);
  const value = cluster || names.listed;
  return { ...alert, annotations: sortedByName([...others, { name: MISSING_CLUSTERS, value }]) };
}

function namesOf(clusters: Missing['clusters']): string {
  const all = [...clusters.keys()].sort();
  return [...all.slice(0, MAX_NAMED), ...(all.length > MAX_NAMED ? [`${all.length - MAX_NAMED} more`] : [])].join(', ');
}
