import { afterAll, expect, test } from '@jest/globals';
import { Webhook } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { Recorder } from '../../harness/servers/recorder.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { RETIRED, RETIRED_GROUP, RETIRED_SCRAPES } from './changes.ts';
import { MANY_PARTITIONS, unpack } from './fixtures.ts';
import type { OldCommit } from './old-build.ts';
import { faketime, pastClock } from './past-clock.ts';
import { CLUSTERS, rollupsIn, Scrapes } from './scrapes.ts';
import { Site } from './site.ts';

const describeWith = await requires(faketime);

/** Only the stored layout says that this log has fewer merge partitions than others. */
export function describeStoredPartitions(commit: OldCommit): void {
  describeWith(`today's build on a data folder with ${MANY_PARTITIONS} partitions from ${commit}`, () => {
    let site: Site | undefined;
    afterAll(() => site?.stop());

    test('samples and roll-ups go on without a gap or a double, and no rule misses a retired cluster', async () => {
      site = new Site();
      const old = unpack(commit, 'partitioned', site.dir);
      const clock = await pastClock(old.endedAtMs);
      const store = site.own(await new Recorder().start());
      const webhook = site.own(await Webhook.start());
      const targets = { store: store.writeUrl };
      await site.configure({
        commit,
        clock,
        partitions: MANY_PARTITIONS,
        groups: RETIRED_GROUP,
        servers: undefined,
        targets,
        webhook,
      });
      const { url } = await site.launch('up');
      const scrapes = new Scrapes(old.firstScrapeMs, { count: old.scrapes, now: clock.now });
      scrapes.stopCatchingUp();
      await scrapes.sendUntil(url, 'new roll-ups', () =>
        ['', 'remains'].every((cluster) => rollupsIn(store, cluster).length > 5),
      );
      await scrapes.untilDelivered(store);

      for (const cluster of CLUSTERS) expect(store.samples(cluster)).toEqual(scrapes.expected(old.delivered));
      const results = rollupsIn(store);
      expect(results).toEqual(scrapes.expectedRollups(old.lastRollupMs + 1000, results.length));
      expect(new Set(rollupsIn(store, 'remains').map(({ value }) => value))).toEqual(new Set([RETIRED_SCRAPES]));
      expect(await metric(url, 'tandem_rollup_incomplete_evaluations_total', { cluster: RETIRED })).toBe(0);
    });
  });
}
