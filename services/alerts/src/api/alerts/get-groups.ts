import {
  compareLabelSets,
  compareText,
  fingerprint as fingerprintOf,
  sortAlerts,
  type Alert,
  type Group,
} from '@tandem/alertmanager';
import { inSlices } from '../../slices.ts';

import { listed, message } from '../http/answers.ts';
import { flagOf, matchersOf, receiverFilterOf } from '../http/parameters.ts';
import { JsonList } from '../json/json-list.ts';
import { jsonLabels, jsonText } from '../json/render-json.ts';
import { type AlertSuppression, type ApiBackend } from '../backend.ts';
import { type Operation, whenLoaded } from '../operation.ts';
import { alertFilterOf, renderAlert, shownSuppression, type AlertFilter } from './alert-view.ts';
import { wantedReceivers } from './get-alerts.ts';

/** A group with the alerts that match the filter. */
interface ShownGroup {
  readonly group: Group;
  readonly receiver: string;
  readonly alerts: readonly Alert[];
}

/** `GET /alerts/groups` */
export const getGroups: Operation = whenLoaded(async ({ query, signal }, { backend, matcherMode }) => {
  const matchers = matchersOf(query, 'filter', matcherMode);
  if (!matchers.ok) return message(400, matchers.error);
  const receivers = receiverFilterOf(query, matcherMode);
  if (!receivers.ok) return message(400, receivers.error);
  const wanted = wantedReceivers(backend.config(), receivers.value);
  const page = new GroupsPage(backend, alertFilterOf(query, matchers.value), signal);
  const groups = [...backend.groups()].filter(({ route }) => wanted.has(route.options.receiver));
  await page.take(groups);
  return listed(await page.render(flagOf(query, 'muted')));
});

class GroupsPage {
  readonly #backend: ApiBackend;
  readonly #filter: AlertFilter;
  readonly #signal: AbortSignal;
  readonly #groups: ShownGroup[] = [];
  readonly #suppressions = new Map<string, AlertSuppression>();
  /** For each fingerprint, the receivers of all groups that list the alert. */
  readonly #receivers = new Map<string, string[]>();

  constructor(backend: ApiBackend, filter: AlertFilter, signal: AbortSignal) {
    this.#signal = signal;
    this.#backend = backend;
    this.#filter = filter;
  }

  take(groups: readonly Group[]): Promise<void> {
    return this.#stepThrough(groups, (group) => this.#takeGroup(group));
  }

  /** Yields after each alert, because a single group may hold all of them. */
  #stepThrough<Item>(items: readonly Item[], stepsOf: (item: Item) => Iterable<void>): Promise<void> {
    function* steps(): Generator<void> {
      for (const item of items) yield* stepsOf(item);
    }
    return inSlices(steps(), () => undefined, this.#signal);
  }

  *#takeGroup(group: Group): Generator<void> {
    const { receiver } = group.route.options;
    const alerts: Alert[] = [];
    for (const [fingerprint, alert] of [...group.alerts]) {
      yield;
      const suppression = shownSuppression(alert, this.#filter, this.#backend);
      if (suppression === undefined) continue;
      alerts.push(alert);
      this.#suppressions.set(fingerprint, suppression);
      const names = this.#receivers.get(fingerprint);
      if (names === undefined) this.#receivers.set(fingerprint, [receiver]);
      else names.push(receiver);
    }
    if (alerts.length > 0) this.#groups.push({ group, receiver, alerts });
  }

  async render(withMuted: boolean): Promise<JsonList> {
    for (const names of this.#receivers.values()) names.sort(compareText);
    this.#groups.sort(
      (a, b) => compareLabelSets(a.group.group.labels, b.group.group.labels) || compareText(a.receiver, b.receiver),
    );
    const list = new JsonList();
    await this.#stepThrough(this.#groups, (shown) => {
      const mutedBy = this.#backend.mutedBy(shown.group);
      return withMuted || mutedBy.length === 0 ? this.#renderGroup(shown, mutedBy, list) : [];
    });
    return list;
  }

  *#renderGroup({ group, receiver, alerts }: ShownGroup, mutedBy: readonly string[], list: JsonList): Generator<void> {
    const rendered: string[] = [];
    for (const alert of sortAlerts(alerts)) {
      rendered.push(this.#renderAlert(alert, mutedBy));
      yield;
    }
    list.add(
      `{"alerts":[${rendered.join(',')}],"labels":${jsonLabels(group.group.labels)},` +
        `"receiver":{"name":${jsonText(receiver)}},"routeLabels":${jsonLabels(group.route.options.labels)}}`,
    );
  }

  #renderAlert(alert: Alert, mutedBy: readonly string[]): string {
    const fingerprint = fingerprintOf(alert.labels);
    const receivers = this.#receivers.get(fingerprint) ?? [];
    const suppression = this.#suppressions.get(fingerprint) ?? { silencedBy: [], inhibitedBy: [] };
    return renderAlert({ alert, fingerprint, receivers, suppression, mutedBy });
  }
}
