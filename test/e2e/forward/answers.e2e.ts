import { expect, test } from '@jest/globals';
import { launchPrometheus, launchTandem, prometheus3, untilPasses } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { EMBEDDED } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { queryMatrix } from '../../harness/stage/query.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { BEHAVIOURS, expectDeliveryAcrossKill, HEALTHY, writeScrape } from './answers-scenario.ts';

const describeWith = await requires(prometheus3);

test('targets get every sample in order whatever they answer, and after kill -9 only unanswered requests again', async () => {
  await expectDeliveryAcrossKill(await EMBEDDED.open(), [...BEHAVIOURS, HEALTHY]);
});

describeWith('Prometheus as a target', () => {
  test('stores the neighbours of a series that it refuses, over both protocols', async () => {
    const messages = { v1: 'prometheus.WriteRequest', v2: 'io.prometheus.write.v2.Request' };
    const stores = await Promise.all(
      Object.entries(messages).map(async ([name, protobuf_message]) => {
        const peer = await launchPrometheus({ name, config: '', flags: ['--web.enable-remote-write-receiver'] });
        return { peer, entry: { name, protobuf_message, url: `${peer.url}/api/v1/write` } };
      }),
    );
    const config = JSON.stringify({ forward: { targets: stores.map(({ entry }) => entry) } });
    const tandem = await launchTandem({ command: 'up', config });
    try {
      const startMs = Date.now() - 10_000;
      // This makes all later writes to the series out of order.
      for (const { peer } of stores) await writeScrape(peer.url, startMs + 5000, ['m7'], {});
      for (let i = 0; i < 5; i++) await writeScrape(tandem.url, startMs + i);
      for (const {
        peer,
        entry: { name: target },
      } of stores) {
        await untilPasses(`the refused samples of ${target}`, async () => {
          expect(await metric(tandem.url, 'tandem_forward_dropped_samples_total', { target })).toBe(5);
        });
        expect(await metric(tandem.url, 'tandem_forward_samples_total', { target })).toBe(55);
        const stored = await queryMatrix(peer.url, '{cluster="c",__name__!="m7"}[1h]');
        expect(stored.flatMap(({ values }) => values)).toHaveLength(55);
      }
    } finally {
      await runAllSteps([
        () => tandem.stop(),
        ...stores.map(
          ({ peer }) =>
            () =>
              peer.stop(),
        ),
      ]);
    }
  });
});
