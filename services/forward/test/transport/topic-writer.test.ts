import { expect, test } from '@jest/globals';
import { LogError, type OutgoingRecord } from '@tandem/log';

import { TopicWriter } from '../../src/transport/kafka/topic-writer.ts';
import { textOf } from './support.ts';

function recordOf(partition: number, text: string): OutgoingRecord {
  return { topic: 'metrics', partition, key: Buffer.of(partition), value: Buffer.from(text) };
}

function writerThat(fails: (record: OutgoingRecord) => LogError | undefined): {
  writer: TopicWriter;
  written: string[];
} {
  const written: string[] = [];
  const writer = new TopicWriter({
    append: (records) => {
      const error = records.map(fails).find((each) => each !== undefined);
      if (error !== undefined) return Promise.reject(error);
      written.push(...records.map(({ value }) => textOf(value)));
      return Promise.resolve([]);
    },
  });
  return { writer, written };
}

test('a partition that is down does not make the others get a request again and again', async () => {
  let isDown = true;
  const { writer, written } = writerThat(({ partition }) =>
    isDown && partition === 1 ? new LogError('unavailable', 'no leader') : undefined,
  );
  const records = [recordOf(0, 'a'), recordOf(1, 'b'), recordOf(0, 'c')];
  const body = {};
  for (let attempt = 0; attempt < 3; attempt++)
    await expect(writer.write(body, records, 2)).rejects.toThrow('no leader');
  isDown = false;
  await writer.write(body, records, 2);
  expect(written).toEqual(['a', 'c', 'b']);
});

test('nothing of a request is written if one of its records is too large', async () => {
  const { writer, written } = writerThat(({ value }) =>
    textOf(value).length > 3 ? new LogError('too-large', 'too large') : undefined,
  );
  await writer.write({}, [recordOf(0, 'a')], 2);
  const writing = writer.write({}, [recordOf(0, 'b'), recordOf(1, 'large')], 2);
  await expect(writing).rejects.toThrow('a record of 6 bytes is too large for the topic "metrics"');
  expect(written).toEqual(['a']);
});

test('a series stays in order if a later one of its records is the largest', async () => {
  const { writer, written } = writerThat(() => undefined);
  const values = ['8', '9', '10', '11'];
  await writer.write(
    {},
    values.map((value) => recordOf(0, value)),
    2,
  );
  expect(written).toEqual(values);
});
