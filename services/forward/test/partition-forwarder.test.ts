import { describe, expect, it } from '@jest/globals';
import { LogError } from '@tandem/log';
import { encodeWatermark } from '@tandem/records';
import { compress, encodeFamilies } from '@tandem/remote-write';

import { pass, Rig, scrape, useFakeClock, V2 } from './queue/rig.ts';
import { FAILED, refusal } from './queue/store.ts';

useFakeClock();

const ONE_BY_ONE = { queue_config: { max_samples_per_send: 1, max_shards: 1 } };

function rigWith(records: number, config: object = {}): Rig {
  const rig = new Rig(config);
  for (let time = 0; time < records; time++) rig.append(scrape(1, time));
  return rig;
}

const sizesOf = ({ store }: Rig): number[] => store.requests.map(({ samples }) => samples.length);

it('asks the log for the end of a partition only while its target is stuck', async () => {
  const rig = rigWith(1);
  void rig.start();
  await pass(10_000);
  expect([rig.position, rig.boundsRequests]).toEqual([1, 0]);
  rig.store.answer = () => FAILED;
  rig.append(scrape(1, 1));
  await pass(3000);
  expect(rig.boundsRequests).toBe(3);
  rig.crash();
});

describe('batching', () => {
  it.each([{}, V2])('merges records of both protocols up to max_samples_per_send (%j)', async (config) => {
    const rig = new Rig({ ...config, queue_config: { max_samples_per_send: 30 } });
    for (let time = 0; time < 7; time++) rig.append(scrape(10, time), time % 2 === 0 ? 'v1' : 'v2');
    await rig.drain();
    expect(sizesOf(rig)).toEqual([30, 30, 10]);
    expect(rig.store.samples).toHaveLength(70);
    expect(rig.commits).toEqual([3, 6, 7]);
  });

  it('divides a record that exceeds max_samples_per_send', async () => {
    const rig = new Rig({ queue_config: { max_samples_per_send: 30 } });
    rig.append(scrape(100, 1));
    await rig.drain();
    expect(sizesOf(rig)).toEqual([25, 25, 25, 25]);
  });

  it('waits for more records until the oldest reaches batch_send_deadline', async () => {
    const rig = rigWith(1, { queue_config: { batch_send_deadline: '5s' } });
    void rig.start();
    await pass(4999);
    rig.append(scrape(1, 1));
    await pass(0);
    expect(sizesOf(rig)).toEqual([]);
    await pass(1);
    expect(sizesOf(rig)).toEqual([2]);
  });

  it('does not merge metadata beyond metadata_config.max_samples_per_send', async () => {
    const rig = new Rig({ metadata_config: { max_samples_per_send: 1 } });
    for (const name of ['a', 'b'])
      rig.append([], 'v1', { value: compress(encodeFamilies([{ name, type: 1, help: '', unit: '' }])) });
    await rig.drain();
    expect(sizesOf(rig)).toEqual([0, 0]);
  });

  it('passes a lone 1.0 body on untouched', async () => {
    const rig = rigWith(1);
    await rig.drain();
    expect(rig.store.requests[0]?.body).toBe(rig.records[0]?.value);
  });

  it('passes a large 2.0 body on at once and untouched, and merges those that queue up behind it', async () => {
    const rig = new Rig(V2);
    rig.store.delayMs = () => 100;
    const { value } = rig.append(scrape(2000, 1), 'v2');
    void rig.start();
    await pass(1);
    for (const time of [2, 3]) rig.append(scrape(2000, time), 'v2');
    await pass(500);
    expect(rig.store.requests[0]?.body === value).toBe(true);
    expect(sizesOf(rig)).toEqual([2000, 4000]);
  });

  it.each([
    { queue_config: {}, shards: 1 },
    { queue_config: { max_samples_per_send: 500 }, shards: 16 },
  ])('keeps up with 1,000 samples a second if a response takes 3 s (%j)', async ({ queue_config, shards }) => {
    const rig = new Rig({ queue_config });
    rig.store.delayMs = () => 3000;
    void rig.start();
    for (let time = 0; time < 250; time++) {
      rig.append(scrape(200, time));
      await pass(200);
    }
    // One round is in flight and one is waiting.
    expect(rig.store.samples.length).toBeGreaterThanOrEqual(44_000);
    expect(rig.store.maxInFlight).toBe(shards);
    await pass(10_000);
    expect(rig.store.samples).toHaveLength(50_000);
    rig.store.maxInFlight = 0;
    rig.append(scrape(200, 250));
    await pass(5000);
    expect(rig.store.maxInFlight).toBe(1);
  });

  it('reports its shards', async () => {
    const rig = rigWith(1, { queue_config: { min_shards: 3 } });
    void rig.start();
    await pass(1000);
    rig.forwarder.collect();
    expect(await rig.metrics.render()).toMatch(/^tandem_forward_shards\{.*\} 4$/m);
  });

  it('refuses more min_shards than max_shards', () => {
    expect(() => new Rig({ queue_config: { min_shards: 20 } })).toThrow('max_shards');
  });

  it('adds no shards while the target fails', async () => {
    const rig = new Rig({ queue_config: { max_samples_per_send: 10 } });
    for (let time = 0; time < 10; time++) rig.append(scrape(10, time));
    rig.store.delayMs = () => 1000;
    rig.store.answer = ({ attempt }) => (attempt === 0 ? FAILED : undefined);
    await rig.drain();
    expect(rig.store.maxInFlight).toBe(1);
  });
});

describe('commits', () => {
  it('passes watermarks once per commit interval', async () => {
    const rig = new Rig();
    void rig.start();
    for (let i = 0; i < 10; i++) {
      rig.append([], 'v1', { value: null, headers: encodeWatermark(i) });
      await pass(100);
    }
    expect([rig.commits, rig.rejects, sizesOf(rig)]).toEqual([[10], [], []]);
  });

  it('commits permanently refused records to rejects and continues', async () => {
    const rig = rigWith(2, ONE_BY_ONE);
    rig.store.script(refusal(400));
    await rig.drain();
    expect(rig.store.samples).toEqual(scrape(1, 1));
    expect(rig.rejects).toMatchObject([
      { by: 'forward/vm', reason: 'refused', detail: 'HTTP 400: no', sourceOffset: 0 },
    ]);
    expect(rig.rejects[0]?.headers).toEqual(rig.records[0]?.headers);
  });

  it('commits unreadable records to rejects and continues', async () => {
    const rig = new Rig();
    rig.append(scrape(1, 0), 'v2', { value: Buffer.from('rubbish') });
    rig.append(scrape(1, 1));
    await rig.drain();
    expect(rig.store.samples).toEqual(scrape(1, 1));
    expect(rig.rejects).toMatchObject([{ reason: 'unreadable', sourceOffset: 0 }]);
  });

  it('sends nothing while a commit hangs, and fails when it does', async () => {
    const rig = rigWith(4, ONE_BY_ONE);
    rig.beforeCommit = () => new Promise((_, reject) => setTimeout(reject, 5000, new LogError('fenced', 'taken over')));
    await expect(rig.drain()).rejects.toThrow('taken over');
    expect(sizesOf(rig)).toEqual([1]);
  });

  it('reports records lost to retention', async () => {
    const rig = rigWith(6);
    rig.startOffset = 4;
    await rig.drain();
    expect(rig.store.samples).toHaveLength(2);
    expect(rig.logged).toContainEqual(expect.objectContaining({ from: 0, to: 4 }));
  });

  it('forwards only a selection, and commits its end', async () => {
    const rig = rigWith(9);
    await rig.drain({ from: 2, until: 6, filter: ({ offset }) => offset % 2 === 0 });
    expect(rig.store.samples.map(([, time]) => time)).toEqual([2, 4]);
    expect(rig.position).toBe(6);
  });
});

describe('a stop', () => {
  async function stopAfter(rig: Rig, ms: number): Promise<void> {
    const running = rig.start();
    await pass(ms);
    await Promise.all([running, rig.forwarder.stop(), pass(5000)]);
  }

  it('sends what is waiting for its deadline', async () => {
    const rig = rigWith(2, { queue_config: { batch_send_deadline: '1h' } });
    await stopAfter(rig, 10);
    expect([sizesOf(rig), rig.commits]).toEqual([[2], [2]]);
  });

  it('finishes halving a request', async () => {
    const rig = new Rig();
    rig.append([...scrape(7, 1), ['bad', 1]]);
    rig.store.delayMs = () => 100;
    await stopAfter(rig, 450);
    expect([rig.store.samples.length, rig.rejects.length, rig.position]).toEqual([7, 1, 1]);
  });

  it('commits neither the position nor the rejects of an unfinished round', async () => {
    const rig = new Rig();
    rig.append([['bad', 1]]);
    rig.append(scrape(1, 1));
    rig.store.answer = () => (rig.store.requests.length > 2 ? FAILED : undefined);
    await stopAfter(rig, 3000);
    expect([rig.commits, rig.rejects]).toEqual([[], []]);
  });
});
