import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { launchSink, launchTandem, type TandemPeer, until } from '@tandem/testing';

import { countOf } from '../../harness/data/samples.ts';
import { write } from '../../harness/load/write-request.ts';
import { HangingServer } from '../../harness/servers/loopback-server.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';

const NOW = Date.now();
const good = { metric: 'good', cluster: 'team1', replica: 'a' };

describe('shutdown', () => {
  test('SIGINT ends tandem up with 0', async () => {
    const tandem = await launchTandem({ command: 'up', config: '' });
    tandem.process.signal('SIGINT');
    expect(await tandem.process.exited).toEqual({ code: 0, signal: null });
    await tandem.stop();
  });

  test('keeps every acknowledged sample when it interrupts writes', async () => {
    const target = await new Recorder().start();
    const tandem = await launchTandem({
      command: 'up',
      config: forwardTo({ recorder: target }),
    });
    let accepted = 0;
    while (tandem.process.running) {
      const answered = await write(tandem.url, { ...good, timestampsMs: [NOW + accepted] }).catch(() => undefined);
      if (answered?.status === 204 && ++accepted === 50) tandem.process.signal('SIGTERM');
    }
    expect(tandem.process.exit).toEqual({ code: 0, signal: null });
    expect(accepted).toBeGreaterThanOrEqual(50);
    await tandem.process.start();
    await until(() => countOf(target.samples('team1')) >= accepted, { what: 'all samples at the target' });
    const times = [...target.samples('team1').values()].flat().map(({ timestampMs }) => timestampMs - NOW);
    expect(new Set(times)).toEqual(new Set(Array.from({ length: accepted }, (_, index) => index)));
    await tandem.stop();
    await target.stop();
  });
});

describe('a target that hangs', () => {
  const target = new HangingServer();
  let tandem: TandemPeer;
  beforeAll(async () => {
    await target.start();
    tandem = await launchTandem({
      command: 'up',
      config: `forward: { targets: [{ name: hanging, url: "${target.url}", timeout: 5m }] }`,
    });
  });
  afterAll(async () => {
    await target.stop();
    await tandem.stop();
  });

  test('blocks neither ingest nor a clean exit on SIGTERM', async () => {
    expect((await write(tandem.url, { ...good, timestampsMs: [NOW] })).status).toBe(204);
    await until(() => target.requests > 0, { what: 'a request at the target' });
    expect((await write(tandem.url, { ...good, timestampsMs: [NOW + 1] })).status).toBe(204);
    tandem.process.signal('SIGTERM');
    expect(await tandem.process.exited).toEqual({ code: 0, signal: null });
  });
});

describe('tandem sink', () => {
  test('reports over HTTP, and exits with 1 unless it received exactly one copy', async () => {
    const sink = await launchSink();
    const report = async (): Promise<unknown> => (await fetch(`${sink.url}/report`)).json();
    expect((await write(sink.url, { ...good, timestampsMs: [NOW, NOW + 1000, NOW + 2000] })).status).toBe(204);
    expect(await report()).toMatchObject({ requests: 1, series: 1, samples: 3, twice: 0, late: 0, holes: 0 });
    const late = await write(sink.url, { ...good, protocol: 'v2', timestampsMs: [NOW + 1000, NOW + 6000] });
    expect(late.status).toBe(204);
    expect(await report()).toMatchObject({
      requests: 2,
      series: 1,
      samples: 5,
      twice: 1,
      holes: 1,
      missing: 3,
      seriesWithReplicaLabel: 1,
    });
    expect((await sink.stop()).code).toBe(1);
  });
});
