import {
  attemptsOf,
  delay,
  postAlert,
  fetchDecisions,
  until,
  Webhook,
  type ShownDecision,
  type WebhookDelivery,
} from '@tandem/testing';

import { startCluster, type Cluster } from './cluster.ts';
import { GROUP_INTERVAL_MS, type AlertsPlan } from './plan.ts';

/** What came of a run. */
export interface AlertsOutcome {
  readonly id: string;
  /** Requests that the webhook got. */
  readonly requests: number;
  /** Those that it answered with 200. */
  readonly taken: number;
  /** The most that were under way at a time. */
  readonly atOnce: number;
  /** How many instances sent any. */
  readonly senders: number;
  /** From the end of the trouble until it had answered with 200, ms. */
  readonly toldAfterMs: number;
  /** Requests that the log tells of; absent: the program has no such log. */
  readonly requestsByLog?: number;
  /** What is wrong with it; looked for in Tandem alone. */
  readonly findings: readonly string[];
}

/** For the last decisions to be in the log, ms. */
const SETTLED_MS = 30_000;

/** Tells three instances of an alert, and looks at what comes to the webhook until everybody had his turn again, twice. */
export async function runAlerts(
  { id, trouble, program }: AlertsPlan,
  brokers: readonly string[],
): Promise<AlertsOutcome> {
  const webhook = await Webhook.start();
  let cluster: Cluster | undefined;
  try {
    const groupInterval = `${GROUP_INTERVAL_MS}ms`;
    cluster = await startCluster(program, { brokers, webhookUrl: webhook.url, groupInterval });
    const firstMs = (): number => webhook.about(id)[0]?.atMs ?? Date.now();
    webhook.behave(() => trouble.answer(Date.now() - firstMs()));
    await Promise.all(cluster.instances.map((instance) => postAlert(instance, id)));
    await webhook.waitForDeliveries(id, 1);
    const taken = (): readonly WebhookDelivery[] => webhook.about(id).filter((one) => one.answered() === 200);
    await until(() => taken().length > 0, {
      what: `${id} to be told`,
      timeoutMs: trouble.forMs + 5 * GROUP_INTERVAL_MS,
    });
    const toldAfterMs = Date.now() - firstMs() - trouble.forMs;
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

/** What the log says, as soon as it tells of as many requests as there were, or in the end. */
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

function findingsOf({
  requests,
  taken,
  atOnce,
  requestsByLog = 0,
  toldAfterMs,
}: Omit<AlertsOutcome, 'findings'>): readonly string[] {
  return [
    ...(taken === 1 ? [] : [`it was told ${taken} times`]),
    ...(atOnce === 1 ? [] : [`${atOnce} requests were under way at a time`]),
    ...(requestsByLog === requests ? [] : [`the log tells of ${requestsByLog} requests, the webhook got ${requests}`]),
    ...(toldAfterMs <= 2 * GROUP_INTERVAL_MS ? [] : [`it was told ${toldAfterMs} ms after the trouble was over`]),
  ];
}
