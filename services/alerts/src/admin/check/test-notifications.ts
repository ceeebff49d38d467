import {
  buildRoutes,
  fingerprint,
  type FlushedAlert,
  groupOf,
  type LabelSet,
  matchRoutes,
  type Notification,
  type Route,
} from '@tandem/alertmanager';
import { type AlertmanagerConfig, routeSpec } from '@tandem/alertmanager/config';
import type { Templates } from '@tandem/alertmanager/templates';

import { COMPATIBLE_VERSION } from '../../api/status.ts';
import { createIntegrations } from '../../receivers/create-integrations.ts';
import { SAMPLE_EXTERNAL_URL } from './sample-alerts.ts';

const TIMEOUT_MS = 30_000;

interface TestOptions {
  readonly config: AlertmanagerConfig;
  readonly templates: Templates;
  /** Those of the alert, which choose its routes. */
  readonly labels: LabelSet;
  /** Takes the place of the routes' receivers. */
  readonly receiver: string | undefined;
  readonly resolved: boolean;
  readonly nowMs: number;
}

interface TestResult {
  readonly receiver: string;
  /** Its place in the receiver, such as `slack_configs[0]`, or null if the receiver has none. */
  readonly integration: string | null;
  readonly outcome: 'sent' | 'skipped' | 'failed';
  /** It holds no secret. */
  readonly answer: string;
}

/**
 * Sends a real notification about a test alert, with one attempt for each integration.
 *
 * @throws {TandemError} if a receiver's settings are unusable
 */
export async function sendTestNotifications(options: TestOptions): Promise<readonly TestResult[]> {
  const alert = testAlert(options);
  const routes = matchRoutes(buildRoutes(routeSpec(options.config.route)), alert.labels);
  const byReceiver = new Map(routes.map((route) => [options.receiver ?? route.options.receiver, route]));
  const results = Array.from(byReceiver, ([receiver, route]) => sendTo(receiver, route, alert, options));
  return (await Promise.all(results)).flat();
}

function testAlert({ labels: given, resolved, nowMs }: TestOptions): FlushedAlert {
  const labels = new Map([['alertname', 'TandemTest'], ...given]);
  const annotations = new Map([
    ['summary', 'This is a test'],
    ['description', 'Somebody has run "tandem check alerts --send".'],
  ]);
  const times = { startsAtMs: nowMs, endsAtMs: nowMs, updatedAtMs: nowMs, timeout: false };
  return { ...times, labels, annotations, generatorUrl: '', fingerprint: fingerprint(labels), resolved };
}

async function sendTo(
  receiver: string,
  route: Route,
  alert: FlushedAlert,
  { config, templates }: TestOptions,
): Promise<readonly TestResult[]> {
  const opened = createIntegrations(
    { ...config, route: { ...config.route, receiver, routes: [] } },
    { externalUrl: SAMPLE_EXTERNAL_URL, version: COMPATIBLE_VERSION, environment: process.env, templates },
  );
  const group = groupOf(route, alert.labels);
  const content: Omit<Notification, 'target'> = {
    groupLabels: group.labels,
    routeLabels: opened.renderRouteLabels({ id: '', route, group }, [alert]),
    reason: alert.resolved ? 'all alerts resolved' : 'first notification',
    alerts: [alert],
    receiverData: new Map(),
  };
  // Pagers know an incident by its group key, and a test must not update or close a real one.
  const groupKey = `test/${group.key}`;
  const sending = (opened.byReceiver.get(receiver) ?? []).map(async (integration): Promise<TestResult> => {
    const { type, index, sendResolved } = integration;
    const place = { receiver, integration: `${type}_configs[${index}]` };
    if (alert.resolved && !sendResolved) return { ...place, outcome: 'skipped', answer: 'send_resolved is off' };
    const target = { groupKey, receiver, integration: type, index };
    const sent = await integration.send({ ...content, target }, AbortSignal.timeout(TIMEOUT_MS));
    if (sent.outcome === 'sent') return { ...place, outcome: 'sent', answer: sent.answer };
    return { ...place, outcome: 'failed', answer: sent.message };
  });
  const results = await Promise.all(sending).finally(() => opened.close());
  return results.length > 0
    ? results
    : [{ receiver, integration: null, outcome: 'skipped', answer: 'it has no integrations' }];
}
