import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { type Fetch, Fetcher } from '../../../src/kafka/read/fetcher.ts';
import type { EncodedRequest } from '../../../src/kafka/wire/connection.ts';
import { ByteReader } from '../../../src/kafka/wire/primitives.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

interface Sent {
  readonly endsAtMs: number;
  readonly partitions: readonly string[];
}

function decode({ body }: EncodedRequest): Sent {
  const reader = new ByteReader(Buffer.concat(body), 4);
  const endsAtMs = performance.now() + reader.int32();
  reader.slice(17);
  const partitions = reader.array(() => {
    reader.text();
    return reader.array(() => {
      const [partition, , offset] = [reader.int32(), reader.int32(), reader.int64(), reader.slice(12)];
      return `${partition}@${offset}`;
    });
  });
  return { endsAtMs, partitions: partitions.flat() };
}

/** The broker never answers. */
function fetcherOf(): { sent: Sent[]; fetch: (partition: number, expects: Fetch['expects'], offset?: number) => void } {
  const sent: Sent[] = [];
  const send = (request: EncodedRequest): Promise<Buffer> => new Promise(() => void sent.push(decode(request)));
  const fetcher = new Fetcher(() => Promise.resolve({ alive: true, throttledMs: 0, send }));
  const common = { nodeId: 1, rack: '', topic: 't', leaderEpoch: 0, maxBytes: 1, signal: new AbortController().signal };
  return {
    sent,
    fetch: (partition, expects, offset = 0) => void fetcher.fetch({ ...common, partition, expects, offset }),
  };
}

test('idle partitions share a request, which names each partition once, and a busy one has its own', async () => {
  const { sent, fetch } = fetcherOf();
  for (const partition of [0, 1, 1, 2]) fetch(partition, 'nothing');
  fetch(2, 'nothing', 7);
  fetch(3, 'records');
  await jest.advanceTimersByTimeAsync(50);
  expect(sent.map(({ partitions }) => partitions)).toEqual([['3@0'], ['0@0', '1@0', '2@0'], ['2@7']]);
});

test('polls that start at different times end together, and the first of a read does not wait', async () => {
  const { sent, fetch } = fetcherOf();
  fetch(0, 'unknown');
  fetch(1, 'records');
  await jest.advanceTimersByTimeAsync(700);
  fetch(2, 'nothing');
  await jest.advanceTimersByTimeAsync(50);
  expect(sent.map(({ endsAtMs }) => endsAtMs)).toEqual([0, 3000, 3000]);
});

test('more busy partitions than connections are all polled at once', async () => {
  const { sent, fetch } = fetcherOf();
  for (let partition = 0; partition < 200; partition++) fetch(partition, 'records');
  await jest.advanceTimersByTimeAsync(50);
  expect(sent.flatMap(({ partitions }) => partitions)).toHaveLength(200);
  expect(sent.length).toBeLessThan(32);
});
