import { createMatcher, type Matcher, type MatchType } from '@tandem/prometheus/series';

import type { Alert } from '../src/alerts/alert.ts';
import type { LabelSet } from '../src/labels/label-set.ts';
import type { RouteSpec } from '../src/routing/route.ts';

/** Creates a matcher, and throws if it is invalid. */
export function matcher(type: MatchType, name: string, value: string): Matcher {
  const made = createMatcher(type, name, value);
  if (!made.ok) throw new Error(made.error);
  return made.value;
}

export function labels(pairs: Readonly<Record<string, string>>): LabelSet {
  return new Map(Object.entries(pairs));
}

/** Builds a route that sets only the given fields. */
export function routeSpec(own: Partial<RouteSpec> = {}): RouteSpec {
  return {
    matchers: [],
    continue: false,
    muteTimeIntervals: [],
    activeTimeIntervals: [],
    labels: new Map(),
    routes: [],
    ...own,
  };
}

/** An alert that began a minute after the epoch and ends in the far future. */
export function alert(pairs: Readonly<Record<string, string>>, own: Partial<Alert> = {}): Alert {
  return {
    labels: labels(pairs),
    annotations: new Map(),
    startsAtMs: 60_000,
    endsAtMs: 10_000_000,
    updatedAtMs: 60_000,
    timeout: false,
    generatorUrl: '',
    ...own,
  };
}
