import { afterAll, expect, test } from '@jest/globals';
import { acquireKafka, acquireRedis, kafka, redis, uniquePrefix, untilPasses, Webhook } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { Recorder } from '../../harness/servers/recorder.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { clusterStatus, untilSeen } from '../../harness/stage/tandem-api.ts';
import { ruleAlerts } from './held-work.ts';
import { NEWEST_COMMIT } from './old-build.ts';
import { CLUSTERS, rollupsIn } from './scrapes.ts';
import { ORDER, Services } from './services.ts';
import { Site, untilFlushed } from './site.ts';

const ALERTING_GROUP = `
  - name: alerting
    interval: 1s
    rules: [{ alert: Firing, expr: 'count(scrape_number) > 0', labels: { cluster: alerting } }]
`;

const describeWith = await requires(kafka, redis);

describeWith('on Kafka, instances that are replaced one at a time', () => {
  let site: Site | undefined;
  afterAll(() => site?.stop());

  test('lose and repeat no sample, roll-up, pin, silence or notification', async () => {
    site = new Site();
    const { brokers } = site.own(await acquireKafka());
    const store = site.own(await new Recorder().start());
    const webhook = site.own(await Webhook.start());
    await site.configure({
      commit: NEWEST_COMMIT,
      servers: { brokers, redisUrl: site.own(await acquireRedis()).url },
      prefix: uniquePrefix('replacement'),
      groups: ALERTING_GROUP,
      targets: { store: store.writeUrl },
      webhook,
    });
    await site.run('topics create');
    const services = new Services(site, store, webhook);
    const { scrapes } = services;
    await settleAll(ORDER.filter((service) => service !== 'rollup').map((service) => services.start(service)));
    // On empty partitions rollup would follow the wall clock, past the backlog of scrapes.
    await scrapes.send(services.url('ingest'));
    await scrapes.untilDelivered(store);
    await services.start('rollup');
    await site.raiseAlerts(services.url('alerts'));
    await services.flow();
    await untilSeen(services.url('dedup'), 'prod', 'b');
    await services.sendDuring(site.run('ha pin prod b --force --timeout=1m'));
    await services.sendDuring(webhook.waitForDeliveries('Firing', 1));
    await untilFlushed(services.url('alerts'));
    const alerts = await ruleAlerts(services.url('rollup'));
    expect(alerts).toMatchObject({ Firing: { state: 'firing' } });

    for (const service of ORDER) expect(await services.replace(service)).toMatchObject({ code: 0 });
    await services.flowPast(scrapes.newestMs);
    await scrapes.untilDelivered(store);

    for (const cluster of CLUSTERS) expect(store.samples(cluster)).toEqual(scrapes.expected());
    const results = rollupsIn(store);
    expect(results).toEqual(scrapes.expectedRollups(results[0]?.timestampMs ?? 0, results.length));
    expect(store.disorder).toEqual([]);
    expect(await clusterStatus(services.url('dedup'), 'prod')).toMatchObject({
      epoch: 2,
      elected: { replica: 'b', pinned: true },
    });
    await untilPasses('the alert of the rule', async () => {
      expect(await ruleAlerts(services.url('rollup'))).toEqual(alerts);
    });
    await site.resolveAlert(services.url('alerts'));
    await webhook.waitForDeliveries('Notified', 2);
    const pages = webhook.deliveries.map(({ status, alerts: [alert] }) => `${alert?.labels['alertname']} ${status}`);
    expect(pages.toSorted()).toEqual(['Firing firing', 'Notified firing', 'Notified resolved']);
  }, 900_000);
});
