import { buildRoutes, groupOf, type LabelSet, matchRoutes, type Notification, type Route } from '@tandem/alertmanager';
import { type AlertmanagerConfig, type ReceiverConfig, routeSpec } from '@tandem/alertmanager/config';
import { templateData, type Templates } from '@tandem/alertmanager/templates';
import { describeError } from '@tandem/runtime/errors';

import { previewReceiver } from '../../receivers/preview.ts';
import { SAMPLE_EXTERNAL_URL, sampleAlerts } from './sample-alerts.ts';

type Status = 'firing' | 'resolved';

export interface SampleNotification {
  readonly receiver: string;
  /** Its place in the receiver, such as `slack_configs[0]`. */
  readonly integration: string;
  readonly status: Status;
  /** A JSON value. */
  readonly message: unknown;
}

interface SampleOptions {
  readonly nowMs: number;
  /** Limits the samples to the routes that these labels take. */
  readonly labels?: LabelSet | undefined;
  /** Limits the samples to one receiver. */
  readonly receiver?: string | undefined;
}

/** A route, with the labels of an alert that takes it. */
interface Destination {
  readonly route: Route;
  readonly labels: LabelSet;
}

/** Renders what each receiver would get for a group that fires and then resolves. It sends nothing. */
export class SampleNotifications {
  readonly notifications: SampleNotification[] = [];
  readonly errors = new Set<string>();
  readonly warnings = new Set<string>();
  readonly #templates: Templates;
  readonly #nowMs: number;

  constructor(config: AlertmanagerConfig, templates: Templates, { nowMs, labels, receiver: only }: SampleOptions) {
    this.#templates = templates;
    this.#nowMs = nowMs;
    const root = buildRoutes(routeSpec(config.route));
    const destinations =
      labels === undefined
        ? allDestinations(root, new Map())
        : matchRoutes(root, labels).map((route) => ({ route, labels }));
    for (const receiver of config.receivers.filter(({ name }) => only === undefined || name === only)) {
      const [first, ...others] = destinations.filter(({ route }) => route.options.receiver === receiver.name);
      if (first === undefined && labels !== undefined) continue;
      const destination = first ?? { route: root, labels: new Map() };
      this.#render(receiver, destination, 'firing');
      this.#render(receiver, destination, 'resolved');
      // A receiver is shown once, but the labels of its other routes can fail too.
      for (const other of others) this.#notification(receiver.name, other, 'firing');
    }
  }

  #render(receiver: ReceiverConfig, destination: Destination, status: Status): void {
    const notification = this.#notification(receiver.name, destination, status);
    const context = { templates: this.#templates, externalUrl: SAMPLE_EXTERNAL_URL };
    for (const { type, index, message, warnings } of previewReceiver(receiver, notification, context)) {
      const integration = `${type}_configs[${index}]`;
      const place = `receiver "${receiver.name}", ${integration}`;
      for (const warning of warnings) this.warnings.add(`${place}: ${warning}`);
      if (message.ok) this.notifications.push({ receiver: receiver.name, integration, status, message: message.value });
      else this.errors.add(`${place}: ${message.error}`);
    }
  }

  #notification(receiver: string, { route, labels }: Destination, status: Status): Notification {
    const resolved = status === 'resolved';
    const samples = sampleAlerts(labels, this.#nowMs).map((alert) => ({ ...alert, resolved }));
    const group = groupOf(route, samples[0]?.labels ?? labels);
    const notification: Notification = {
      target: { groupKey: group.key, receiver, integration: '', index: 0 },
      groupLabels: group.labels,
      routeLabels: route.options.labels,
      reason: resolved ? 'all alerts resolved' : 'first notification',
      alerts: samples.filter((alert) => groupOf(route, alert.labels).key === group.key),
      receiverData: new Map(),
    };
    return { ...notification, routeLabels: this.#routeLabels(route, notification) };
  }

  #routeLabels(route: Route, notification: Notification): LabelSet {
    // The service renders route labels before it knows the reason.
    const data = templateData({ ...notification, reason: 'unknown' }, SAMPLE_EXTERNAL_URL);
    const rendered = new Map<string, string>();
    for (const name of route.options.labels.keys()) {
      try {
        rendered.set(name, this.#templates.routeLabel(name, data));
      } catch (error) {
        this.errors.add(`route ${route.id}, label "${name}": ${describeError(error)}`);
      }
    }
    return rendered;
  }
}

/** Lists the routes in tree order, with the labels that the equality matchers on the way to each require. */
function allDestinations(route: Route, inherited: LabelSet): readonly Destination[] {
  const required = route.matchers.filter(({ type }) => type === '=').map(({ name, value }) => [name, value] as const);
  const labels = new Map([...inherited, ...required]);
  return [{ route, labels }, ...route.routes.flatMap((child) => allDestinations(child, labels))];
}
