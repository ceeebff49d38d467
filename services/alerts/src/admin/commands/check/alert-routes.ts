import { formatFields } from '@tandem/admin/terminal/output';
import { rfc3339 } from '@tandem/admin/text/times';
import { printable } from '@tandem/admin/text/words';
import {
  formatMatchers,
  groupOf,
  type LabelSet,
  type MatcherMode,
  matchesAll,
  matchRoutes,
  type MutedBy,
  type Outcome,
  parseMatchers,
  type Route,
  type TimeIntervals,
} from '@tandem/alertmanager';
import { formatPrometheusDuration } from '@tandem/go/time';

/** Parses the labels of `--route`, which are equality matchers such as `alertname=Down,job="node"`. */
export function parseAlertLabels(text: string, mode: MatcherMode): Outcome<LabelSet> {
  const parsed = parseMatchers(text, mode);
  if (!parsed.ok) return parsed;
  const labels = new Map<string, string>();
  for (const { type, name, value } of parsed.value.matchers) {
    if (type !== '=') return { ok: false, error: 'labels must be given as name=value pairs' };
    labels.set(name, value);
  }
  return { ok: true, value: labels };
}

interface RouteTest {
  /** The receivers in tree order. A receiver may appear more than once. */
  readonly receivers: readonly string[];
  /** The matching routes for `--json`. */
  readonly routes: readonly object[];
  /** A printable description of each matching route. */
  readonly details: string;
}

/** Routes an alert's labels through the tree at the given time (Unix ms). */
export function testRoute(root: Route, labels: LabelSet, times: TimeIntervals, timeMs: number): RouteTest {
  const routes = matchRoutes(root, labels);
  const details = routes.map((route) => describeRoute(route, labels, times.mutedBy(route.options, timeMs), timeMs));
  const json = routes.map((route) => ({
    receiver: route.options.receiver,
    route: route.id,
    group_key: groupOf(route, labels).key,
    muted_by: times.mutedBy(route.options, timeMs)?.names ?? [],
  }));
  return { receivers: json.map(({ receiver }) => receiver), routes: json, details: details.join('\n\n') };
}

function describeRoute(route: Route, labels: LabelSet, muted: MutedBy | undefined, timeMs: number): string {
  const { receiver, groupBy, groupWaitMs, groupIntervalMs, repeatIntervalMs } = route.options;
  const group = groupOf(route, labels);
  return formatFields([
    ['receiver', receiver],
    ['route', route.id],
    ['group by', groupBy === '...' ? groupBy : [...groupBy].join(', ') || '-'],
    ['group key', group.key],
    ['wait', formatPrometheusDuration(groupWaitMs)],
    ['interval', formatPrometheusDuration(groupIntervalMs)],
    ['repeat', formatPrometheusDuration(repeatIntervalMs)],
    [`at ${rfc3339(timeMs) ?? '-'}`, muted === undefined ? 'notifies' : mutedText(muted)],
  ]);
}

function mutedText({ reason, names }: MutedBy): string {
  const list = names.map((name) => `"${printable(name)}"`).join(', ');
  return reason === 'mute-time' ? `muted: it is within ${list}` : `muted: it is not within ${list}`;
}

/** Compares the receivers with an ordered, comma-separated list, like `amtool` does. */
export function isExpected(receivers: readonly string[], expected: string): boolean {
  return receivers.join(',') === expected;
}

interface Branch {
  readonly text: string;
  readonly branches: readonly Branch[];
}

/** Draws the routing tree like `amtool config routes show`. */
export function routeTree(root: Route): string {
  return ['Routing tree:', '.', ...draw([wholeBranch(root)], '')].join('\n');
}

function wholeBranch(route: Route): Branch {
  const more = route.continue ? '  continue: true' : '';
  return {
    text: `${nameOf(route)}${more}  receiver: ${route.options.receiver}`,
    branches: route.routes.map(wholeBranch),
  };
}

/** Draws the routes that match an alert, like `amtool config routes test --tree`. */
export function matchingTree(root: Route, labels: LabelSet): string {
  return ['Matching routes:', '.', ...draw([matchingBranch(root, labels)], '')].join('\n');
}

function matchingBranch(route: Route, labels: LabelSet): Branch {
  const matched: Route[] = [];
  for (const child of route.routes) {
    if (!matchesAll(child.matchers, labels)) continue;
    matched.push(child);
    if (!child.continue) break;
  }
  const receiver = matched.length === 0 ? `  receiver: ${route.options.receiver}` : '';
  return { text: `${nameOf(route)}${receiver}`, branches: matched.map((child) => matchingBranch(child, labels)) };
}

function nameOf({ matchers }: Route): string {
  return matchers.length === 0 ? 'default-route' : formatMatchers(matchers);
}

function draw(branches: readonly Branch[], indent: string): readonly string[] {
  return branches.flatMap(({ text, branches: children }, index) => {
    const last = index === branches.length - 1;
    const line = `${indent}${last ? '└── ' : '├── '}${printable(text)}`;
    return [line, ...draw(children, `${indent}${last ? '    ' : '│   '}`)];
  });
}
