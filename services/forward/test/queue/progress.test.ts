import { describe, expect, it } from '@jest/globals';
import { LogError } from '@tandem/log';
import { compress, encode, encodeFamilies } from '@tandem/remote-write';

import { pass, Rig, samplesOfReject, scrape, sorted, useFakeClock, V2 } from './rig.ts';
import { FAILED, type Received, refusal, type Sample } from './store.ts';

useFakeClock();

const FOR_GOOD_MS = 3_600_000;
const SHARDED = { queue_config: { min_shards: 4 } };
const EMPTY_HISTOGRAM = {
  countFloat: 0,
  sum: 0,
  schema: 0,
  zeroThreshold: 0,
  resetHint: 0,
  customValues: [],
  negativeSpans: [],
  negativeDeltas: [],
  negativeCounts: [],
  positiveSpans: [],
  positiveDeltas: [],
  positiveCounts: [],
};

const sentTo = ({ store }: Rig): string[] => sorted(store.requests.flatMap(({ samples }) => samples));
const hasSeries = ({ samples }: Received, name: string): boolean => samples.some((sample) => sample[0] === name);

/** Forwards until only the requests that hang are left. */
async function hang(rig: Rig, hangs: (request: Received) => boolean): Promise<void> {
  rig.store.delayMs = (request) => (hangs(request) ? FOR_GOOD_MS : 1);
  void rig.start();
  await pass(5000);
}

/** Returns what the next process sends. */
async function resent(rig: Rig, config: object = {}): Promise<string[]> {
  const next = rig.restart(config);
  await next.drain();
  expect([next.position, next.progress]).toEqual([rig.records.length, undefined]);
  return sentTo(next);
}

function without(all: readonly Sample[], accepted: readonly Sample[]): string[] {
  const known = new Set(sorted(accepted));
  return sorted(all).filter((sample) => !known.has(sample));
}

/** Leaves one of four shards unanswered. */
async function withStuckShard(config: object = {}): Promise<{ rig: Rig; all: Sample[]; stuck: string[] }> {
  const rig = new Rig({ ...SHARDED, ...config });
  const all = [1, 2, 3].flatMap((time) => {
    rig.append(scrape(40, time));
    return scrape(40, time);
  });
  await hang(rig, (request) => hasSeries(request, 'm0'));
  const stuck = sorted(rig.store.requests.find((request) => hasSeries(request, 'm0'))?.samples ?? []);
  expect(rig.store.requests).toHaveLength(4);
  return { rig, all, stuck };
}

describe('the next owner of a partition', () => {
  it.each([{}, V2, { queue_config: { min_shards: 16 } }, { queue_config: { max_samples_per_send: 7, max_shards: 1 } }])(
    'repeats only the shard that was not answered (%j)',
    async (config) => {
      const { rig, stuck } = await withStuckShard();
      expect(await resent(rig, config)).toEqual(stuck);
    },
  );

  it('repeats only the stuck shard after a stop', async () => {
    const { rig, stuck } = await withStuckShard();
    await Promise.all([rig.forwarder.stop(), pass(5000)]);
    expect(await resent(rig)).toEqual(stuck);
  });

  it('keeps the progress through further crashes, with shorter rounds', async () => {
    const { rig, all } = await withStuckShard();
    const second = rig.restart({ queue_config: { max_samples_per_send: 4, max_shards: 1 } });
    await hang(second, () => second.position === 1 && second.store.samples.some(([, time]) => time === 2));
    expect(second.position).toBe(1);
    expect(await resent(second)).toEqual(without(all, [...rig.store.samples, ...second.store.samples]));
  });

  it.each(['good', 'bad'])('repeats only one shard of thousands of small records, after a %s series', async (name) => {
    const rig = new Rig(SHARDED);
    rig.append(scrape(1, 0, 'first'));
    await hang(rig, (request) => hasSeries(request, 'm0'));
    rig.append([[name, 0]]);
    await pass(1000);
    const all = scrape(2000, 1);
    for (const sample of all) rig.append([sample]);
    await pass(1000);
    expect(rig.store.samples.length).toBeGreaterThan(1000);
    expect(await resent(rig)).toEqual(without(all, rig.store.samples));
  });

  it.each([1, 2, 5, 7])(
    'goes on in the middle of a record that was halved after 413, with %d parts sent',
    async (parts) => {
      const rig = new Rig();
      rig.append(scrape(8000, 1));
      rig.store.answer = ({ samples }) => (samples.length > 1000 ? refusal(413) : undefined);
      await hang(rig, () => rig.store.samples.length === parts * 1000);
      expect(await resent(rig, V2)).toEqual(sorted(scrape(8000, 1).slice(parts * 1000)));
    },
  );

  it('repeats an accepted series that has the hash of an unanswered one', async () => {
    const rig = new Rig({ queue_config: { max_samples_per_send: 2 } });
    rig.append(['m0', 'c3_6515', 'm1', 'c7_11652'].map((name) => [name, 1]));
    await hang(rig, (request) => hasSeries(request, 'm1'));
    expect(await resent(rig)).toEqual(['c3_6515,1', 'c7_11652,1', 'm1,1']);
  });

  it('goes on with a search, and keeps only the refused samples of the record', async () => {
    const rig = new Rig();
    rig.append([...scrape(999, 1), ['bad', 1]]);
    await hang(rig, ({ samples }) => samples.length === 1 && samples[0]?.[0] === 'bad');
    const next = rig.restart();
    await next.drain();
    expect(sentTo(next)).toEqual(['bad,1']);
    expect(next.rejects.flatMap(samplesOfReject)).toEqual([['bad', 1]]);
  });

  it('sends the series that were withheld from an accepted request', async () => {
    const rig = new Rig();
    rig.append([...scrape(9, 1), ['bad', 1]]);
    await hang(rig, (request) => rig.position === 1 && hasSeries(request, 'bad'));
    for (const time of [2, 3]) rig.append([...scrape(5, time), ['bad', time], ...scrape(5, time, 'n')]);
    await pass(1000);
    expect(new Set(await resent(rig))).toEqual(new Set(['bad,2', 'bad,3']));
  });

  it('sends refused and unreadable records again, but not the accepted ones between them', async () => {
    const rig = new Rig();
    rig.append([['bad1', 0]]);
    rig.append(scrape(1, 1));
    rig.append(scrape(1, 2), 'v2', { value: Buffer.from('rubbish') });
    rig.append([['bad2', 3]]);
    rig.append(scrape(1, 4));
    rig.append([['bad3', 5]]);
    rig.append(scrape(1, 6));
    await hang(rig, ({ samples }) => samples.length === 1 && samples[0]?.[1] === 6);
    const next = rig.restart();
    await next.drain();
    expect(next.store.samples).toEqual(scrape(1, 6));
    expect(next.rejects.map(({ sourceOffset }) => sourceOffset)).toEqual([0, 2, 3, 5]);
  });

  it('sends only the metadata if that was not answered', async () => {
    const rig = new Rig();
    rig.append(scrape(5, 1));
    rig.append([], 'v1', { value: compress(encodeFamilies([{ name: 'a', type: 1, help: '', unit: '' }])) });
    await hang(rig, ({ samples }) => samples.length === 0);
    const next = rig.restart();
    await next.drain();
    expect(next.store.requests.map(({ samples }) => samples)).toEqual([[]]);
  });

  it('does not repeat shards that were accepted after a fallback to 1.0', async () => {
    const rig = new Rig({ ...V2, ...SHARDED });
    rig.append(scrape(40, 1), 'v2');
    rig.store.answer = ({ protocol }) => (protocol === 'v2' ? refusal(415) : undefined);
    await hang(rig, (request) => request.protocol === 'v1' && hasSeries(request, 'm0'));
    expect(rig.store.samples.length).toBeGreaterThan(0);
    expect(await resent(rig, V2)).toEqual(without(scrape(40, 1), rig.store.samples));
  });
});

describe('a round is repeated whole', () => {
  it('if the relabeling rules have changed, and only then', async () => {
    const rules = (replacement: string): object => ({ write_relabel_configs: [{ target_label: 'zone', replacement }] });
    const { rig, all, stuck } = await withStuckShard(rules('a'));
    expect(await resent(rig, rules('a'))).toEqual(stuck);
    expect(await resent(rig, rules('b'))).toEqual(sorted(all));
  });

  it.each([
    { action: 'lowercase' },
    { source_labels: ['job'] },
    { separator: ',' },
    { regex: '(.+)' },
    { modulus: 2 },
    { target_label: 'region' },
  ])('if a relabeling rule has changed in %j', async (change) => {
    const rule = { source_labels: ['__name__'], target_label: 'zone' };
    const { rig, all } = await withStuckShard({ write_relabel_configs: [rule] });
    expect(await resent(rig, { write_relabel_configs: [{ ...rule, ...change }] })).toEqual(sorted(all));
  });

  it('if it lacked histograms that would now be sent', async () => {
    const floatsOnly = { ...SHARDED, send_native_histograms: false };
    const rig = new Rig(floatsOnly);
    const series = scrape(40, 1).map(([value, timestampMs]) => ({
      labels: [{ name: '__name__', value }],
      samples: [{ timestampMs, value: 1 }],
      histograms: [{ timestampMs: 2, message: EMPTY_HISTOGRAM }],
    }));
    rig.append([...scrape(40, 1), ...scrape(40, 2)], 'v1', { value: compress(encode('v1', series)) });
    await hang(rig, (request) => hasSeries(request, 'm0'));
    expect((await resent(rig, floatsOnly)).length).toBeLessThan(40);
    expect(await resent(rig, { send_native_histograms: true })).toHaveLength(40);
  });

  it.each<[string, (progress: string) => string]>([
    ['cut short', (progress) => progress.slice(0, -1)],
    ['malformed', (progress) => progress.replace('[[0,', '[["0",')],
  ])('if its progress is %s', async (_what, damage) => {
    const { rig, all } = await withStuckShard();
    rig.progress = damage(rig.progress ?? '');
    expect(await resent(rig)).toEqual(sorted(all));
  });

  it('if its progress is too long for the log', async () => {
    const rig = new Rig({ queue_config: { min_shards: 1024, max_shards: 1024 } });
    rig.append(scrape(600, 1));
    await hang(rig, (request) => !hasSeries(request, 'm0'));
    expect(await resent(rig)).toEqual(sorted(scrape(600, 1)));
  });

  it('if one series was halved by time', async () => {
    const rig = new Rig({ queue_config: { max_samples_per_send: 1 } });
    rig.append([...scrape(1, 1), ...scrape(1, 2)]);
    await hang(rig, () => rig.store.samples.length === 1);
    expect(await resent(rig)).toEqual(['m0,1', 'm0,2']);
  });
});

it('a halved record is repeated whole if its series come in another order', async () => {
  const rig = new Rig({ queue_config: { max_samples_per_send: 4 } });
  rig.append(scrape(8, 1));
  await hang(rig, () => rig.store.samples.length === 4);
  rig.records.pop();
  rig.append(scrape(8, 1).reverse());
  expect(await resent(rig)).toEqual(sorted(scrape(8, 1)));
});

describe('progress', () => {
  const slowCommit = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 100));

  it('is stored in a form that later versions must read alike', async () => {
    const rig = new Rig({ queue_config: { min_shards: 2, max_samples_per_send: 6 } });
    rig.append(scrape(20, 1));
    await hang(rig, (request) => hasSeries(request, 'm19'));
    expect(rig.progress).toBe('["4f53cda18c2baa0c",0,1,[[0,1,1,1,1890435180,12,19]]]');
  });

  it('is committed before a shard sends its next request', async () => {
    const rig = new Rig({ queue_config: { max_samples_per_send: 1 } });
    rig.append(scrape(3, 1));
    rig.beforeCommit = slowCommit;
    const startMs = Date.now();
    await rig.drain();
    expect(rig.store.requests.map(({ atMs }) => atMs - startMs)).toEqual([0, 100, 200]);
    expect(rig.commits).toEqual([0, 0, 1]);
  });

  it('is committed once for the shards that are answered during a commit', async () => {
    const rig = new Rig({ queue_config: { min_shards: 16 } });
    rig.append(scrape(400, 1));
    rig.beforeCommit = slowCommit;
    rig.store.delayMs = () => rig.store.requests.length;
    rig.store.answer = (request) => (hasSeries(request, 'm0') ? FAILED : undefined);
    void rig.start();
    await pass(5000);
    expect(rig.commits).toEqual([0, 0]);
    rig.crash();
  });

  it('does not hold up a search', async () => {
    const rig = new Rig();
    rig.append([...scrape(1023, 1), ['bad', 1]]);
    rig.beforeCommit = slowCommit;
    rig.store.delayMs = () => 1;
    const startMs = Date.now();
    await rig.drain();
    expect(Math.max(...rig.store.requests.map(({ atMs }) => atMs - startMs))).toBeLessThan(100);
  });

  it.each([413, 400])('ends the claim if it cannot be committed after %d', async (status) => {
    const rig = new Rig();
    rig.append(scrape(8, 1));
    rig.store.script(refusal(status));
    rig.beforeCommit = () => Promise.reject(new LogError('fenced', 'taken over'));
    await expect(rig.drain()).rejects.toThrow('taken over');
  });

  it.each([1, 2, 3, 4])('reports the failed commit of shard %d, not the shards that it interrupts', async (shard) => {
    const rig = new Rig(SHARDED);
    rig.append(scrape(40, 1));
    rig.store.delayMs = () => (rig.store.requests.length === shard ? 1 : FOR_GOOD_MS);
    rig.beforeCommit = () => {
      rig.crash();
      return Promise.reject(new LogError('unavailable', 'no broker'));
    };
    await expect(rig.drain()).rejects.toThrow('no broker');
  });
});
