import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import {
  AlertsFleet,
  delay,
  kafkaProcess,
  type KafkaProcess,
  postAlert,
  startKafka,
  until,
  Webhook,
  type WebhookBehaviour,
  type WebhookDelivery,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

/** Each position in the cluster waits one step longer. */
const STEP_MS = 2000;
const INTERVAL_MS = 10_000;
/** The failing webhook is slow, so that concurrent requests would overlap. */
const SLOW_ANSWER_MS = 400;
/** Another instance may take over once the claim has expired and its own turn has come. */
const TAKEN_OVER_MS = INTERVAL_MS + 3 * STEP_MS + 30_000;

const describeWith = await requires(kafkaProcess);

describeWith('three instances of tandem alerts on Kafka', () => {
  let kafka: KafkaProcess;
  let webhook: Webhook;
  let fleet: AlertsFleet;

  beforeAll(async () => {
    [kafka, webhook] = await Promise.all([startKafka(), Webhook.start()]);
    fleet = await AlertsFleet.start({
      brokers: kafka.brokers,
      webhookUrl: webhook.url,
      step: `${STEP_MS}ms`,
      groupInterval: `${INTERVAL_MS}ms`,
    });
  });
  afterAll(async () => {
    await fleet.stop();
    await Promise.all([webhook.stop(), kafka.stop()]);
  });
  beforeEach(async () => {
    webhook.behave(() => 200);
    await fleet.startAll();
  });

  /** Waits until every instance has had its turn at every group, twice. */
  const quiet = (): Promise<void> => delay(2 * INTERVAL_MS + fleet.instances.length * STEP_MS);
  /** Sets the webhook's behaviour for one alert. Other alerts succeed. */
  const behave = (alertname: string, behaviour: WebhookBehaviour): void =>
    webhook.behave((delivery) =>
      delivery.alerts.some(({ labels }) => labels['alertname'] === alertname) ? behaviour(delivery) : 200,
    );
  const statuses = (alertname: string): readonly string[] => webhook.about(alertname).map(({ status }) => status);
  const answered = (deliveries: readonly WebhookDelivery[], status: number): readonly WebhookDelivery[] =>
    deliveries.filter((delivery) => delivery.answered() === status);

  test('an alert posted to one or all instances is notified, and so is its resolution', async () => {
    await postAlert(fleet.of('b'), 'PostedToOne');
    await Promise.all(fleet.instances.map((instance) => postAlert(instance, 'PostedToAll')));
    await Promise.all([webhook.waitForDeliveries('PostedToOne', 1), webhook.waitForDeliveries('PostedToAll', 1)]);
    await postAlert(fleet.of('c'), 'PostedToOne', 'resolved');
    await webhook.waitForDeliveries('PostedToOne', 2);
    expect(statuses('PostedToOne')).toEqual(['firing', 'resolved']);
  });

  test('the next instance notifies if the first is killed before sending', async () => {
    await postAlert(fleet.of('b'), 'KilledBefore');
    await fleet.of('a').process.kill();
    const [first] = await webhook.waitForDeliveries('KilledBefore', 1);
    expect(first?.sender).not.toBe('a');
  });

  test('another instance takes over if the sender is killed mid-request', async () => {
    let release = (): void => undefined;
    const thinking = new Promise<number>((resolve) => (release = () => resolve(200)));
    behave('KilledDuring', ({ sender }) => (sender === 'a' ? thinking : 200));
    await postAlert(fleet.of('b'), 'KilledDuring');
    const [first] = await webhook.waitForDeliveries('KilledDuring', 1);
    await fleet.of(first?.sender ?? '').process.kill();
    const [, second] = await webhook.waitForDeliveries('KilledDuring', 2, TAKEN_OVER_MS);
    release();
    expect(first?.sender).toBe('a');
    expect(second?.sender).not.toBe('a');
  });

  test('no instance repeats a notification before the claim has expired if the sender is killed right after sending', async () => {
    await postAlert(fleet.of('b'), 'KilledAfter');
    const [first] = await webhook.waitForDeliveries('KilledAfter', 1);
    await fleet.of(first?.sender ?? '').process.kill();
    await delay(2 * STEP_MS);
    expect(webhook.about('KilledAfter')).toHaveLength(1);
  });

  test('a webhook slower than the peer timeout is notified by only one instance', async () => {
    behave('Slow', () => delay(3 * STEP_MS).then(() => 200));
    await postAlert(fleet.of('a'), 'Slow');
    await webhook.waitForDeliveries('Slow', 1);
    await until(() => answered(webhook.about('Slow'), 200).length > 0, { what: 'its answer' });
    expect(webhook.about('Slow')).toHaveLength(1);
  });

  test('a failing webhook is retried by one instance at a time until it recovers', async () => {
    // It recovers between two ticks: a success at the very deadline of a flush is rightly sent again.
    const endMs = Date.now() + 2.5 * INTERVAL_MS;
    behave('Failing', () => delay(SLOW_ANSWER_MS).then(() => (Date.now() < endMs ? 500 : 200)));
    await postAlert(fleet.of('c'), 'Failing');
    await until(() => answered(webhook.about('Failing'), 200).length > 0, { what: 'success' });
    expect(webhook.about('Failing').filter(({ beside }) => beside > 0)).toEqual([]);
  });

  test('a restart of all instances repeats no notification, and the resolution is still sent', async () => {
    await postAlert(fleet.of('a'), 'Restarted');
    await webhook.waitForDeliveries('Restarted', 1);
    await delay(STEP_MS);
    await fleet.killAll();
    await fleet.startAll();
    await quiet();
    for (const once of ['PostedToAll', 'KilledBefore', 'Slow', 'Restarted']) {
      expect([once, ...statuses(once)]).toEqual([once, 'firing']);
    }
    expect(statuses('PostedToOne')).toEqual(['firing', 'resolved']);
    expect(statuses('KilledDuring')).toEqual(['firing', 'firing']);
    expect(answered(webhook.about('Failing'), 200)).toHaveLength(1);
    // It is repeated if the sender died before recording it.
    expect(webhook.about('KilledAfter').length).toBeLessThanOrEqual(2);
    await postAlert(fleet.of('b'), 'Restarted', 'resolved');
    const [, end] = await webhook.waitForDeliveries('Restarted', 2);
    expect(end?.status).toBe('resolved');
  });

  test('each instance notifies at most once while the broker is down, and only one notifies once it is back', async () => {
    await kafka.kill();
    await postAlert(fleet.of('a'), 'WithoutBroker');
    await webhook.waitForDeliveries('WithoutBroker', 1, 90_000);
    await kafka.restart();
    await fleet.startAll();
    await postAlert(fleet.of('b'), 'WithBroker');
    await webhook.waitForDeliveries('WithBroker', 1, 90_000);
    await quiet();
    const senders = webhook.about('WithoutBroker').map(({ sender }) => sender);
    expect(senders).toEqual([...new Set(senders)]);
    expect(webhook.about('WithBroker')).toHaveLength(1);
  });
});
