import { symlink } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { delay, launchAlerts, ownNamespaces, runTandem, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { type BackendSource, EMBEDDED } from '../../harness/stage/backend.ts';
import { getJson } from '../../harness/stage/query.ts';
import { ChaosRun, rounds, RUN_TIMEOUT_MS } from '../run.ts';
import { stoppedAfterAll } from '../stopped-after-all.ts';
import { Disk } from './disk.ts';
import { StoreWatch } from './store-watch.ts';

const CUTS = 2 * rounds();
const ALERTMANAGER = 'route: { receiver: nobody }\nreceivers: [{ name: nobody }]';

const describeWith = await requires(ownNamespaces);

describeWith('the embedded log on a disk that loses power', () => {
  const stopLater = stoppedAfterAll();

  test(
    'every acknowledged request and silence is there afterwards, nothing is damaged, and the store has one clean copy',
    async () => {
      const disk = stopLater(await Disk.create());
      const size = { ingest: 1, dedup: 1, rollup: 1, forward: 1 };
      const run = stopLater(
        await ChaosRun.start({
          title: 'power cuts',
          source: on(disk),
          size,
          clusters: ['c0', 'c1'],
          isLight: true,
        }),
      );
      const alerts = await launchAlerts({ config: ALERTMANAGER, dir: run.backend.dir });
      stopLater(alerts.process);
      const silences = stopLater(new Silencer(alerts.url));
      const store = new StoreWatch(run);
      await store.untilCurrent('after the start');

      for (let cut = 0; cut < CUTS; cut++) {
        const before = silences.acknowledged.length;
        await until(() => silences.acknowledged.length > before, { what: 'a new silence' });
        await run.load.progress(run.random.between(1, 20));
        await disk.cutPower(() => Promise.all([run.fleet.killAll(), alerts.process.kill()]));
        const acknowledged = [...silences.acknowledged];
        run.note(
          `power cut after ${run.load.ledger.acknowledgedRequests} requests and ${acknowledged.length} silences`,
        );
        await Promise.all([
          run.fleet.startAll(),
          alerts.process.start(),
          store.untilCurrent('after the power returned'),
        ]);
        const kept = new Set(
          ((await getJson(`${alerts.url}/api/v2/silences`)) as { id: string }[]).map(({ id }) => id),
        );
        expect(acknowledged.filter((id) => !kept.has(id))).toEqual([]);
      }

      await silences.stop();
      expect((await run.audit()).findings).toEqual([]);
      const verified = await runTandem(['log', 'verify', `--storage.path=${disk.path}`]);
      expect(verified).toMatchObject({ exit: { code: 0 } });
    },
    RUN_TIMEOUT_MS,
  );
});

/** Only the data is on the disk, so the cuts spare the configuration. */
function on(disk: Disk): BackendSource {
  return {
    name: 'embedded',
    open: async () => {
      const backend = await EMBEDDED.open();
      await symlink(disk.path, join(backend.dir, 'data'));
      return backend;
    },
  };
}

/** Creates one silence after another. */
class Silencer {
  /** The ids that came with a 200. */
  readonly acknowledged: string[] = [];
  readonly #running: Promise<void>;
  #isOver = false;

  constructor(url: string) {
    this.#running = this.#run(url);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#running;
  }

  async #run(url: string): Promise<void> {
    while (!this.#isOver) {
      // The request fails while Tandem is down.
      await this.#create(url).catch(() => undefined);
      await delay(25);
    }
  }

  async #create(url: string): Promise<void> {
    const body = JSON.stringify({
      matchers: [{ name: 'number', value: String(this.acknowledged.length), isRegex: false }],
      startsAt: new Date().toISOString(),
      endsAt: new Date(Date.now() + 86_400_000).toISOString(),
      createdBy: 'test',
      comment: 'outlives a power cut',
    });
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${url}/api/v2/silences`, { method: 'POST', headers, body });
    const { silenceID } = (await response.json()) as { silenceID: string };
    if (response.status === 200) this.acknowledged.push(silenceID);
  }
}
