import {
  attemptsOf,
  delay,
  fetchDecisions,
  postAlert,
  type ShownDecision,
  until,
  Webhook,
  type WebhookDelivery,
} from '@tandem/testing';

import { type AlertsOutcome, findingsOf } from './outcome.ts';
import { type AlertsPlan, type Cluster, GROUP_INTERVAL_MS, startCluster } from './plan.ts';

/** The time allowed for the last decisions to reach the log. */
const SETTLED_MS = 30_000;

/**
 * Posts an alert to three instances and watches the webhook until each has had two more turns after the first success.
 */
export async function runAlerts(
  { id, fault, program }: AlertsPlan,
  brokers: readonly string[],
): Promise<AlertsOutcome> {
  const webhook = await Webhook.start();
  let cluster: Cluster | undefined;
  try {
    const groupInterval = `${GROUP_INTERVAL_MS}ms`;
    cluster = await startCluster(program, { brokers, webhookUrl: webhook.url, groupInterval });
    const firstMs = (): number => webhook.about(id)[0]?.atMs ?? Date.now();
    webhook.behave(() => fault.answer(Date.now() - firstMs()));
    await Promise.all(cluster.instances.map((instance) => postAlert(instance, id)));
    await webhook.waitForDeliveries(id, 1);
    const taken = (): readonly WebhookDelivery[] => webhook.about(id).filter((one) => one.answered() === 200);
    await until(() => taken().length > 0, {
      what: `${id} to be notified`,
      timeoutMs: fault.forMs + 5 * GROUP_INTERVAL_MS,
    });
    const toldAfterMs = Date.now() - firstMs() - fault.forMs;
    await delay(2.5 * GROUP_INTERVAL_MS);
    const seen = { id, ...figuresOf(webhook.about(id)), taken: taken().length, toldAfterMs };
    if (program !== 'tandem') return { ...seen, findings: [] };
    const requestsByLog = attemptsOf(await settledDecisions(cluster, id, seen.requests));
    return { ...seen, requestsByLog, findings: findingsOf({ ...seen, requestsByLog }) };
  } finally {
    await cluster?.stop();
    await webhook.stop();
  }
}

function figuresOf(deliveries: readonly WebhookDelivery[]): Pick<AlertsOutcome, 'requests' | 'atOnce' | 'senders'> {
  return {
    requests: deliveries.length,
    atOnce: 1 + Math.max(...deliveries.map(({ beside }) => beside)),
    senders: new Set(deliveries.map(({ sender }) => sender)).size,
  };
}

/** Returns the decisions once they account for all requests, or after a timeout. */
async function settledDecisions(
  { instances }: Cluster,
  alertname: string,
  requests: number,
): Promise<readonly ShownDecision[]> {
  const [instance = { url: '' }] = instances;
  const endMs = Date.now() + SETTLED_MS;
  return until(
    async () => {
      const decisions = await fetchDecisions(instance, alertname);
      return (attemptsOf(decisions) === requests || Date.now() > endMs) && decisions;
    },
    { what: `decisions about ${alertname}`, timeoutMs: 2 * SETTLED_MS, intervalMs: 1000 },
  );
}
