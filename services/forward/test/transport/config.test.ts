import { expect, test } from '@jest/globals';

import { accessOf, type KafkaConfig, kafkaSection } from '../../src/config/kafka.ts';
import { targetSettings } from '../../src/config/target.ts';
import { configOf } from './support.ts';

const URL = 'http://store/api/v1/write';
const TOPIC = { topic: 'metrics' };

test.each([
  ['neither a url nor a topic', {}, /targets\[0\]\.url.*required/u],
  ['both', { url: URL, kafka: TOPIC }, /url.*only one of url and kafka/u],
  ['a template as the topic', { kafka: { topic: 'metrics.{{ .name }}' } }, /kafka\.topic.*one topic’s name/u],
  ['avro without a registry', { kafka: { ...TOPIC, format: 'avro' } }, /schema_registry.*format avro/u],
  ['a registry without avro', { kafka: { ...TOPIC, schema_registry: { url: URL } } }, /schema_registry.*format avro/u],
  ['a login for HTTP', { kafka: TOPIC, basic_auth: { username: 'a' } }, /basic_auth.*only for a url.*kafka\.sasl/u],
  ['headers', { kafka: TOPIC, headers: { a: 'b' } }, /headers.*only for a url/u],
  ['the compression of HTTP', { kafka: TOPIC, compression: 'zstd' }, /compression.*kafka\.compression/u],
  [
    '2.0 in json',
    { kafka: TOPIC, protobuf_message: 'io.prometheus.write.v2.Request' },
    /protobuf_message.*remote_write/u,
  ],
])('a target with %s is refused', (_, target, problem) => {
  expect(() => configOf(target)).toThrow(problem);
});

test('the log’s login goes only to the log’s brokers', () => {
  const kafkaOf = (keys: object): KafkaConfig => kafkaSection.parse({ ...TOPIC, ...keys });
  const login = (username: string): object => ({ sasl: { mechanism: 'plain', username, password: 'horse' } });
  const log = kafkaOf({ brokers: ['log:9092'], tls: { enabled: true }, ...login('log') });
  const used = [{}, login('own'), { brokers: ['other:9092'] }].map((keys) => {
    const { brokers, tls, sasl } = accessOf(kafkaOf(keys), log);
    return [...brokers, tls.enabled, sasl.username];
  });
  expect(used).toEqual([
    ['log:9092', true, 'log'],
    ['log:9092', true, 'own'],
    ['other:9092', false, undefined],
  ]);
});

test('a topic is the same target with another login, and another one in another format', () => {
  const placeOf = (keys: object): string =>
    targetSettings(configOf({ kafka: { ...TOPIC, ...keys } })).destination.place;
  expect(placeOf({ sasl: { mechanism: 'plain', username: 'a', password: 'horse' } })).toBe(placeOf({}));
  expect(placeOf({ format: 'remote_write' })).not.toBe(placeOf({}));
});
