import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  launchTandem,
  seenBy,
  smallFileSystem,
  type TandemPeer,
  tempDir,
  until,
  withSmallFileSystem,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { write, type WriteResponse } from '../../harness/load/write-request.ts';
import { MIB } from '../../harness/measure/process-usage.ts';
import { PageSink } from '../../harness/servers/page-sink.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';

const CLUSTERS = ['c1', 'c2', 'c3'];
const REFUSALS = 10;

const describeWith = await requires(smallFileSystem);

describeWith('tandem up whose disk is full', () => {
  const folder = tempDir('full-disk');
  const data = join(folder.path, 'data');
  const pager = new PageSink();
  let target: Recorder;
  let tandem: TandemPeer;

  beforeAll(async () => {
    await mkdir(data);
    target = await new Recorder().start();
    await pager.start();
    await writeFile(join(folder.path, 'routes.yml'), pager.routes);
    tandem = await launchTandem({
      command: 'up',
      dir: folder.path,
      runWith: withSmallFileSystem(data, 24 * MIB),
      config: `
storage: { path: data }
alerts: { config_file: routes.yml }
${forwardTo({ recorder: target })}
`,
    });
  });
  afterAll(async () => {
    await tandem.stop();
    await Promise.all([target.stop(), pager.stop(), folder.remove()]);
  });

  test('senders get 503 until there is space, and exactly the acknowledged samples come out in order', async () => {
    const ballast = join(seenBy(tandem.process.pid, data), 'ballast');
    await writeFile(ballast, Buffer.alloc(16 * MIB));
    // Only undelivered samples can fill the log.
    target.isDown = true;
    const senders = CLUSTERS.map((cluster) => new Sender(tandem.url, cluster));
    const readiness = async (): Promise<string> => (await fetch(`${tandem.url}/-/ready`)).text();
    // On a busy machine, the first refusals can come before dedup has caught up and its input is freed.
    const isFull = async (): Promise<boolean> => {
      const limits = senders.map(({ refused }) => refused.length + REFUSALS);
      await Promise.all(senders.map((sender, i) => sender.sendUntil(({ refused }) => refused.length === limits[i])));
      return (await readiness()).includes(`the log in "${data}" is full and waits for forward to recorder`);
    };
    await until(isFull, { what: 'a log that is full of the backlog' });
    for (const { status, headers, text } of senders.flatMap(({ refused }) => refused)) {
      expect({ status, text }).toEqual({ status: 503, text: 'the log cannot accept the request right now: full\n' });
      expect(Number(headers.get('retry-after'))).toBeGreaterThan(0);
    }
    for (const alertname of ['TandemLogFilling', 'TandemLogFull'])
      await pager.untilTold({ alertname, consumer: 'forward to recorder' });

    await rm(ballast);
    await until(async () => (await readiness()) === 'Tandem is ready.\n', { what: 'readiness without any writes' });
    target.isDown = false;
    const output = tandem.process.output.text;
    const [firstOutage = ''] = output.split('msg="the disk has room again');
    expect(firstOutage.match(/msg="the disk is full.* remedy="let the consumers/gu)).toHaveLength(1);
    expect(output).not.toMatch(/^\s+at |out of space/mu);
    const enough = senders.map(({ acknowledgedMs }) => acknowledgedMs.length + 20);
    await Promise.all(
      senders.map((sender, i) => sender.sendUntil(({ acknowledgedMs }) => acknowledgedMs.length === enough[i])),
    );
    for (const { cluster, acknowledgedMs } of senders) {
      const arrivedMs = (): readonly number[] =>
        [...target.samples(cluster).values()].flat().map(({ timestampMs }) => timestampMs);
      const last = acknowledgedMs.at(-1) ?? 0;
      await until(() => arrivedMs().includes(last), { what: `the last sample of ${cluster}` });
      // Forward resends requests whose offset it could not commit.
      expect([...new Set(arrivedMs())]).toEqual(acknowledgedMs);
    }
  });
});

/** Sends one sample at a time and never retries. */
class Sender {
  readonly cluster: string;
  readonly acknowledgedMs: number[] = [];
  readonly refused: WriteResponse[] = [];
  readonly #url: string;
  #nextMs = Date.now();

  constructor(url: string, cluster: string) {
    this.#url = url;
    this.cluster = cluster;
  }

  async sendUntil(isEnough: (sender: Sender) => boolean): Promise<void> {
    while (!isEnough(this)) {
      const timeMs = this.#nextMs++;
      const sample = { metric: 'bulky', cluster: this.cluster, replica: 'a', timestampsMs: [timeMs], noise: 5 };
      const answer = await write(this.#url, sample);
      if (answer.status === 204) this.acknowledgedMs.push(timeMs);
      else this.refused.push(answer);
    }
  }
}
