import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { acquireKafka, AlertsFleet, delay, kafka, type Kafka, postAlert, until, Webhook } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

/** With this many groups, each instance owns some. */
const GROUPS = 12;
/** An owner is paused within this time, after it has the alerts and before it would send. */
const GROUP_WAIT_MS = 8000;
/** After this much silence, other instances take over an owner's groups and notify at once. */
const MEMBER_TIMEOUT_MS = 3000;
/** No group ticks again within a test: a notification that arrives was taken over at once. */
const GROUP_INTERVAL = '1h';

const describeWith = await requires(kafka);

describeWith('three instances that divide the groups', () => {
  let broker: Kafka;
  let webhook: Webhook;
  let fleet: AlertsFleet;

  beforeAll(async () => {
    [broker, webhook] = await Promise.all([acquireKafka(), Webhook.start()]);
    fleet = await AlertsFleet.start({
      brokers: broker.brokers,
      webhookUrl: webhook.url,
      mode: 'owners',
      groupWait: `${GROUP_WAIT_MS}ms`,
      groupInterval: GROUP_INTERVAL,
    });
  });
  afterAll(async () => {
    await fleet.stop();
    await Promise.all([webhook.stop(), broker.stop()]);
  });
  beforeEach(() => fleet.startAll());

  const namesOf = (round: string): readonly string[] =>
    Array.from({ length: GROUPS }, (_, index) => `${round}${index}`);
  const deliveriesOf = (round: string): Webhook['deliveries'] => namesOf(round).flatMap((name) => webhook.about(name));
  const sendersOf = (round: string): readonly string[] =>
    [...new Set(deliveriesOf(round).map(({ sender }) => sender))].toSorted();
  const postAll = (round: string): Promise<unknown> =>
    Promise.all(namesOf(round).map((name) => postAlert(fleet.of('b'), name)));
  const untilAllNotified = (round: string): Promise<unknown> =>
    Promise.all(namesOf(round).map((name) => webhook.waitForDeliveries(name, 1)));

  test('each group is notified by its owner, and every instance owns some', async () => {
    await postAll('Divided');
    await untilAllNotified('Divided');
    expect(sendersOf('Divided')).toEqual(['a', 'b', 'c']);
  });

  test('the groups of a killed owner are taken over', async () => {
    await fleet.of('a').process.kill();
    await postAll('Killed');
    await untilAllNotified('Killed');
    expect(sendersOf('Killed')).toEqual(['b', 'c']);
  });

  test('a resumed owner does not notify groups that were taken over during its pause', async () => {
    const { process, url } = fleet.of('c');
    await postAll('Paused');
    const hasAll = async (): Promise<boolean> => {
      const alerts = await fetch(`${url}/api/v2/alerts?filter=alertname=~"Paused.*"`);
      return ((await alerts.json()) as readonly unknown[]).length === GROUPS;
    };
    await until(hasAll, { what: 'the alerts at the instance to be paused', timeoutMs: GROUP_WAIT_MS });
    process.pause();
    await untilAllNotified('Paused');
    process.resume();
    await fleet.startAll();
    // Its ticks are overdue, so it runs them at once.
    await delay(2 * MEMBER_TIMEOUT_MS);
    expect(sendersOf('Paused')).toEqual(['a', 'b']);
    for (const round of ['Divided', 'Killed', 'Paused']) expect(deliveriesOf(round)).toHaveLength(GROUPS);
  });
});
