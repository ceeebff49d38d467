import type { Matcher } from '@tandem/prometheus/series';

import { fingerprint, formatLabelSet, type LabelSet } from '../labels/label-set.ts';
import { compareMatchers, formatMatchers, matchesAll } from '../matchers/matcher.ts';

/** A route as configured. Undefined fields are inherited. */
export interface RouteSpec {
  readonly receiver?: string | undefined;
  /** Labels to group by. `'...'` means all labels, and an empty list puts all alerts in one group. */
  readonly groupBy?: readonly string[] | '...' | undefined;
  /** All matchers, including `match` and `match_re`, in any order. */
  readonly matchers: readonly Matcher[];
  readonly continue: boolean;
  readonly groupWaitMs?: number | undefined;
  readonly groupIntervalMs?: number | undefined;
  readonly repeatIntervalMs?: number | undefined;
  readonly muteTimeIntervals: readonly string[];
  readonly activeTimeIntervals: readonly string[];
  readonly labels: LabelSet;
  readonly routes: readonly RouteSpec[];
}

/** A route's effective settings after inheritance. */
export interface RouteOptions {
  readonly receiver: string;
  /** `'...'` means all labels. */
  readonly groupBy: ReadonlySet<string> | '...';
  readonly groupWaitMs: number;
  readonly groupIntervalMs: number;
  readonly repeatIntervalMs: number;
  /** Time intervals are not inherited. */
  readonly muteTimeIntervals: readonly string[];
  readonly activeTimeIntervals: readonly string[];
  readonly labels: LabelSet;
}

/** A node of the routing tree. */
export interface Route {
  readonly options: RouteOptions;
  /** The matchers are sorted. */
  readonly matchers: readonly Matcher[];
  readonly continue: boolean;
  /** The matchers from the root down, such as `{}/{a="b"}`. It prefixes the group key and need not be unique. */
  readonly key: string;
  /** The key with the sibling index at each level, such as `{}/{a="b"}/0`. It is unique. */
  readonly id: string;
  readonly routes: readonly Route[];
}

/** Defaults for the root route. */
export const DEFAULT_ROUTE_OPTIONS: RouteOptions = {
  receiver: '',
  groupBy: new Set(),
  groupWaitMs: 30_000,
  groupIntervalMs: 300_000,
  repeatIntervalMs: 14_400_000,
  muteTimeIntervals: [],
  activeTimeIntervals: [],
  labels: new Map(),
};

export function buildRoutes(root: RouteSpec): Route {
  const matchers = root.matchers.toSorted(compareMatchers);
  const key = formatMatchers(matchers);
  return buildRoute(root, { options: inheritOptions(root, DEFAULT_ROUTE_OPTIONS), matchers, key, id: key });
}

type ResolvedRoute = Pick<Route, 'options' | 'matchers' | 'key' | 'id'>;

function buildRoute(spec: RouteSpec, resolved: ResolvedRoute): Route {
  const routes = spec.routes.map((child, index) => {
    const matchers = child.matchers.toSorted(compareMatchers);
    const text = formatMatchers(matchers);
    const options = inheritOptions(child, resolved.options);
    return buildRoute(child, {
      options,
      matchers,
      key: `${resolved.key}/${text}`,
      id: `${resolved.id}/${text}/${index}`,
    });
  });
  return { ...resolved, continue: spec.continue, routes };
}

function inheritOptions(spec: RouteSpec, parent: RouteOptions): RouteOptions {
  return {
    receiver: spec.receiver === undefined || spec.receiver === '' ? parent.receiver : spec.receiver,
    groupBy: inheritGroupBy(spec, parent),
    groupWaitMs: spec.groupWaitMs ?? parent.groupWaitMs,
    groupIntervalMs: spec.groupIntervalMs ?? parent.groupIntervalMs,
    repeatIntervalMs: spec.repeatIntervalMs ?? parent.repeatIntervalMs,
    muteTimeIntervals: spec.muteTimeIntervals,
    activeTimeIntervals: spec.activeTimeIntervals,
    labels: spec.labels.size === 0 ? parent.labels : new Map([...parent.labels, ...spec.labels]),
  };
}

function inheritGroupBy({ groupBy }: RouteSpec, parent: RouteOptions): RouteOptions['groupBy'] {
  if (groupBy === undefined) return parent.groupBy;
  return groupBy === '...' ? groupBy : new Set(groupBy);
}

/**
 * Returns an alert's routes in depth-first order. The search stops at the first matching child without `continue`. A
 * matching route with no matching child is itself the result.
 */
export function matchRoutes(route: Route, labels: LabelSet): readonly Route[] {
  if (!matchesAll(route.matchers, labels)) return [];
  const matches: Route[] = [];
  for (const child of route.routes) {
    const matched = matchRoutes(child, labels);
    matches.push(...matched);
    if (matched.length > 0 && !child.continue) break;
  }
  return matches.length === 0 ? [route] : matches;
}

/** Identifies the alerts of a route that share the values of its `group_by` labels. */
export interface AlertGroup {
  /** The `group_by` labels that the alert has. */
  readonly labels: LabelSet;
  /** Identifies the group within its route. */
  readonly fingerprint: string;
  /** The group key that receivers and the notification log see, such as `{}/{a="b"}:{alertname="X"}`. */
  readonly key: string;
}

/** Returns the group that an alert belongs to on a route. */
export function groupOf(route: Route, labels: LabelSet): AlertGroup {
  const { groupBy } = route.options;
  const grouped = groupBy === '...' ? labels : new Map([...labels].filter(([name]) => groupBy.has(name)));
  return { labels: grouped, fingerprint: fingerprint(grouped), key: `${route.key}:${formatLabelSet(grouped)}` };
}
