import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { ScriptedServer, until } from '@tandem/testing';

import { kafkaSection } from '../../src/config/kafka.ts';
import { avroFormat } from '../../src/transport/kafka/avro-format.ts';
import type { Format } from '../../src/transport/kafka/format.ts';
import { SchemaRegistry } from '../../src/transport/kafka/schema-registry.ts';
import { requestOf } from './support.ts';

const UP = requestOf([[{ __name__: 'up' }, [{ value: 1, timestampMs: 1 }]]]);
const NO_SUBJECT = { status: 404, body: '{"error_code":40401,"message":"Subject not found."}' };
const withId = (id: number): { status: number; body: string } => ({ status: 200, body: JSON.stringify({ id }) });

let server: ScriptedServer;
let registry: SchemaRegistry;
let format: Format;
let skippedMs: number;

async function writtenId(): Promise<number | undefined> {
  const [record] = (await format.encoder())(UP, { topic: 'metrics', partitions: 1, headers: {} });
  return record?.value?.[4];
}

beforeEach(async () => {
  const now = performance.now.bind(performance);
  skippedMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
  server = await new ScriptedServer().start();
  const keys = { topic: 'metrics', format: 'avro', schema_registry: { url: server.url } };
  const { schema_registry: config } = kafkaSection.parse(keys);
  if (config === undefined) throw new Error('no registry');
  registry = new SchemaRegistry(config, 'metrics', 'test');
  format = avroFormat(registry);
  server.answer = () => withId(7);
  await writtenId();
});

afterEach(async () => {
  jest.restoreAllMocks();
  await registry.close();
  await server.stop();
});

test('a registry that has lost its data gets the schema again within a minute', async () => {
  server.answer = ({ url }) => (url.endsWith('/versions') ? withId(1) : NO_SUBJECT);
  skippedMs += 30_000;
  expect(await writtenId()).toBe(7);
  skippedMs += 30_000;
  await until(async () => (await writtenId()) === 1, { what: 'the new ID' });
  expect(server.received).toHaveLength(3);
});

test('nothing is written while a registry lacks the schema and does not take it', async () => {
  server.answer = ({ url }) => (url.endsWith('/versions') ? { status: 403 } : NO_SUBJECT);
  skippedMs += 60_000;
  await until(async () => (await writtenId().catch(() => undefined)) === undefined, { what: 'a failure' });
  await expect(writtenId()).rejects.toThrow('register the schema yourself');
  server.answer = () => withId(2);
  expect(await writtenId()).toBe(2);
});

test.each([
  ['is in trouble', { status: 500, body: '{"error_code":50001}' }],
  ['refuses the login', { status: 401 }],
  ['is missing behind a proxy', { status: 404, body: 'default backend - 404' }],
])('the ID stays in use while the registry %s', async (_, answer) => {
  server.answer = () => answer;
  skippedMs += 60_000;
  expect([await writtenId(), await writtenId()]).toEqual([7, 7]);
  await until(() => server.received.length > 1, { what: 'a second question' });
});

test('records do not wait for a slow registry, and its late answer counts', async () => {
  let answer = (): void => undefined;
  const late = new Promise<void>((resolve) => (answer = resolve));
  server.answer = () => late.then(() => withId(3));
  skippedMs += 60_000;
  expect(await writtenId()).toBe(7);
  answer();
  await until(async () => (await writtenId()) === 3, { what: 'the new ID' });
});
