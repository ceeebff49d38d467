import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { launchTandem, type TandemPeer, tempDir, until } from '@tandem/testing';

import { bodyOf, post } from '../../harness/load/write-request.ts';
import { MIB } from '../../harness/measure/process-usage.ts';
import { PageSink } from '../../harness/servers/page-sink.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { runDoctor } from '../doctor/run-doctor.ts';

const MAX_MIB = 16;

const folder = tempDir('dead-store');
const pager = new PageSink();
const healthy = new Recorder();
const dead = new Recorder();
let tandem: TandemPeer | undefined;

afterAll(async () => {
  await tandem?.stop();
  await Promise.all([healthy.stop(), dead.stop(), pager.stop(), folder.remove()]);
});

test('a dead store that fills the log gives up its oldest samples aloud, and the other store gets all', async () => {
  await Promise.all([healthy.start(), dead.start(), pager.start()]);
  dead.isDown = true;
  await writeFile(join(folder.path, 'routes.yml'), pager.routes);
  const config = `
storage: { max_size: ${MAX_MIB}MiB }
stream: { partitions: 1 }
alerts: { config_file: routes.yml }
${forwardTo({ healthy, dead })}
`;
  tandem = await launchTandem({ command: 'up', dir: folder.path, config });
  const { url, process } = tandem;
  const arrivedMs = (): ReadonlySet<number> =>
    new Set([...healthy.samples('c').values()].flat().map(({ timestampMs }) => timestampMs));
  const sentMs = new Set<number>();
  for (let bytes = 0, timeMs = Date.now() - 60_000; bytes < MAX_MIB * MIB; timeMs++) {
    const body = bodyOf({ metric: 'bulky', cluster: 'c', replica: 'a', timestampsMs: [timeMs], noise: 60 });
    await until(async () => (await post(url, body)).status === 204, { what: 'a request to be taken' });
    sentMs.add(timeMs);
    bytes += body.length;
    if (sentMs.size % 8 === 0) await until(() => arrivedMs().has(timeMs), { what: 'the healthy store to keep up' });
  }
  await until(() => arrivedMs().size >= sentMs.size, { what: 'all samples at the healthy store' });
  expect(arrivedMs()).toEqual(sentMs);

  await pager.untilTold({ alertname: 'TandemLogFilling', consumer: 'forward to dead' });
  await process.waitForLine(/has removed the oldest undelivered records.*forward\.dead/u);
  await process.waitForLine(/level=error.*remove samples that the store has not received.*target=dead/u);
  const isShown = async (): Promise<boolean> => {
    const { states, texts } = await runDoctor(folder.path, config);
    return states['losses'] !== 'ok' && texts['losses']?.includes('dead') === true;
  };
  await until(isShown, { what: 'doctor to name the loss' });
});
