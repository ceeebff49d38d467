import {
  type Alert,
  compareLabelSets,
  compareText,
  fingerprint as fingerprintOf,
  type Group,
  type Matcher,
  matchesAll,
  matchRoutes,
  type Outcome,
  sortAlerts,
  success,
} from '@tandem/alertmanager';
import { jsonString } from '@tandem/go/json';

import { inSlices } from '../time/slices.ts';
import { type AlertSuppression, type ApiBackend, type Operation, type OperationContext, whenReady } from './backend.ts';
import { parseEachMatcher, parseFlag } from './parameters.ts';
import { selectReceivers } from './receivers.ts';
import { jsonLabels, JsonList, jsonStrings, jsonTime } from './render-json.ts';
import { listResponse, messageResponse } from './responses.ts';

/** `GET /alerts` */
export const getAlerts: Operation = whenReady(async ({ query, signal }, context) => {
  const filter = parseAlertFilter(query, context);
  if (!filter.ok) return messageResponse(400, filter.error);
  const { backend } = context;
  const config = backend.config();
  const shown: ShownAlert[] = [];
  // Iterate over a copy, because more alerts arrive while the response is built.
  await inSlices(
    [...backend.alerts(filter.value.matchers)],
    (alert) => {
      const names = matchRoutes(config.root, alert.labels).map(({ options }) => options.receiver);
      if (!names.some((name) => filter.value.receivers.has(name))) return;
      const suppression = filterAlert(alert, filter.value, backend);
      if (suppression === undefined) return;
      shown.push({ alert, fingerprint: fingerprintOf(alert.labels), receivers: names, suppression });
    },
    signal,
  );
  shown.sort((a, b) => (a.fingerprint < b.fingerprint ? -1 : 1));
  const list = new JsonList();
  await inSlices(shown, (alert) => list.add(renderAlert(alert, [])), signal);
  return listResponse(list);
});

/** `GET /alerts/groups` */
export const getGroups: Operation = whenReady(async ({ query, signal }, context) => {
  const filter = parseAlertFilter(query, context);
  if (!filter.ok) return messageResponse(400, filter.error);
  const list = new JsonList();
  await inSlices(listGroups(context.backend, filter.value, list), () => undefined, signal);
  return listResponse(list);
});

/** Adds the groups to the list. It yields after each alert, because a single group may hold all of them. */
function* listGroups(backend: ApiBackend, filter: AlertFilter, list: JsonList): Generator<void> {
  const shown: { group: Group; receiver: string; alerts: (ShownAlert & Pick<Alert, 'labels'>)[] }[] = [];
  /** For each fingerprint, the receivers of all groups that list the alert. */
  const receiversOf = new Map<string, string[]>();
  for (const group of [...backend.groups()]) {
    const { receiver } = group.route.options;
    const alerts = [];
    for (const [fingerprint, alert] of filter.receivers.has(receiver) ? [...group.alerts] : []) {
      yield;
      const suppression = filterAlert(alert, filter, backend);
      if (suppression === undefined) continue;
      const receivers = receiversOf.get(fingerprint) ?? [];
      receivers.push(receiver);
      receiversOf.set(fingerprint, receivers);
      alerts.push({ alert, labels: alert.labels, fingerprint, receivers, suppression });
    }
    if (alerts.length > 0) shown.push({ group, receiver, alerts });
  }
  for (const names of receiversOf.values()) names.sort(compareText);
  shown.sort(
    (a, b) => compareLabelSets(a.group.group.labels, b.group.group.labels) || compareText(a.receiver, b.receiver),
  );
  for (const { group, receiver, alerts } of shown) {
    const mutedBy = backend.mutedBy(group);
    if (!filter.muted && mutedBy.length > 0) continue;
    const rendered: string[] = [];
    for (const alert of sortAlerts(alerts)) {
      rendered.push(renderAlert(alert, mutedBy));
      yield;
    }
    list.add(
      `{"alerts":[${rendered.join(',')}],"labels":${jsonLabels(group.group.labels)},` +
        `"receiver":{"name":${jsonString(receiver)}},"routeLabels":${jsonLabels(backend.routeLabels(group))}}`,
    );
  }
}

interface AlertFilter {
  readonly matchers: readonly Matcher[];
  readonly receivers: ReadonlySet<string>;
  readonly active: boolean;
  readonly silenced: boolean;
  readonly inhibited: boolean;
  readonly muted: boolean;
}

function parseAlertFilter(query: URLSearchParams, context: OperationContext): Outcome<AlertFilter> {
  const matchers = parseEachMatcher(query.getAll('filter'), context.matcherMode);
  if (!matchers.ok) return matchers;
  const receivers = selectReceivers(query, context);
  if (!receivers.ok) return receivers;
  return success({
    matchers: matchers.value,
    receivers: receivers.value,
    active: parseFlag(query, 'active'),
    silenced: parseFlag(query, 'silenced'),
    inhibited: parseFlag(query, 'inhibited'),
    muted: parseFlag(query, 'muted'),
  });
}

/** Returns the alert's suppression status, or `undefined` if the alert is resolved or filtered out. */
function filterAlert(
  alert: Alert,
  filter: AlertFilter,
  backend: Pick<ApiBackend, 'now' | 'suppressionOf'>,
): AlertSuppression | undefined {
  if (alert.endsAtMs < backend.now() || !matchesAll(filter.matchers, alert.labels)) return undefined;
  const suppression = backend.suppressionOf(alert);
  const { silencedBy, inhibitedBy } = suppression;
  if (!filter.silenced && silencedBy.length > 0) return undefined;
  if (!filter.inhibited && inhibitedBy.length > 0) return undefined;
  return !filter.active && silencedBy.length === 0 && inhibitedBy.length === 0 ? undefined : suppression;
}

interface ShownAlert {
  readonly alert: Alert;
  readonly fingerprint: string;
  readonly receivers: readonly string[];
  readonly suppression: AlertSuppression;
}

interface RenderedAlert {
  readonly receivers: readonly string[];
  readonly status: string;
  readonly json: string;
}

/** An update replaces the alert object, so only the receivers and the status can change under the same key. */
const lastRendered = new WeakMap<Alert, RenderedAlert>();

/** Renders a `gettableAlert`. `mutedBy` names the time intervals that mute the enclosing group. */
function renderAlert({ alert, fingerprint, receivers, suppression }: ShownAlert, mutedBy: readonly string[]): string {
  const status = renderStatus(suppression, mutedBy);
  const last = lastRendered.get(alert);
  if (last?.status === status && isSameList(last.receivers, receivers)) return last.json;
  const names = receivers.map((name) => `{"name":${jsonString(name)}}`).join(',');
  // Joining makes one flat string, whereas `+` would keep all its pieces alive.
  const json = [
    `{"annotations":${jsonLabels(alert.annotations)},"endsAt":${jsonTime(alert.endsAtMs)},`,
    `"fingerprint":"${fingerprint}","receivers":[${names}],"startsAt":${jsonTime(alert.startsAtMs)},`,
    `"status":${status},"updatedAt":${jsonTime(alert.updatedAtMs)},`,
    alert.generatorUrl === '' ? '' : `"generatorURL":${jsonString(alert.generatorUrl)},`,
    `"labels":${jsonLabels(alert.labels)}}`,
  ].join('');
  lastRendered.set(alert, { receivers, status, json });
  return json;
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, index) => text === b[index]);
}

function renderStatus({ silencedBy, inhibitedBy }: AlertSuppression, mutedBy: readonly string[]): string {
  if (silencedBy.length === 0 && inhibitedBy.length === 0 && mutedBy.length === 0) {
    return '{"inhibitedBy":[],"mutedBy":[],"silencedBy":[],"state":"active"}';
  }
  return (
    `{"inhibitedBy":${jsonStrings(inhibitedBy)},"mutedBy":${jsonStrings(mutedBy)},` +
    `"silencedBy":${jsonStrings(silencedBy)},"state":"suppressed"}`
  );
}
