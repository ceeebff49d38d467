import {
  always,
  flag,
  integer,
  list,
  omitEmpty,
  optionalStruct,
  type Refuse,
  struct,
  type StructOf,
  text,
  texts,
} from '@tandem/go/yaml';

import { httpConfig } from './http-config.ts';
import { tlsConfig } from './tls.ts';
import { duration, secretUrl } from './values.ts';

const file = struct({
  name: 'file_outputs',
  fields: { name: always(text), path: always(text) },
  check: (value, refuse) => {
    if (value.path === '') refuse('event_recorder file output requires a path');
  },
});

const webhook = struct({
  name: 'webhook_outputs',
  fields: {
    name: always(text),
    url: always(secretUrl),
    http_config: omitEmpty(optionalStruct(httpConfig)),
    timeout: omitEmpty(duration),
    workers: omitEmpty(integer),
    max_retries: omitEmpty(integer),
    retry_backoff: omitEmpty(duration),
    batch: omitEmpty(flag),
    batch_max_events: omitEmpty(integer),
    batch_max_bytes: omitEmpty(integer),
    batch_flush_interval: omitEmpty(duration),
  },
  check: (value, refuse) => {
    if (value.url === undefined) refuse('event_recorder webhook output requires a url');
    else if (value.url.empty) refuse('event_recorder webhook output requires an absolute http(s) url', 'url');
    const { batch, batch_max_events: events, batch_max_bytes: bytes, batch_flush_interval: interval } = value;
    if (events < 0 || bytes < 0) refuse('event_recorder webhook batch settings cannot be negative');
    if (!batch && (events !== 0 || bytes !== 0 || interval !== 0)) {
      refuse('event_recorder webhook batch settings require batch: true');
    }
  },
});

const ACKS: ReadonlySet<string> = new Set(['', 'none', 'leader', 'all']);
const COMPRESSIONS: ReadonlySet<string> = new Set(['', 'none', 'gzip', 'snappy', 'lz4', 'zstd']);
const FORMATS: ReadonlySet<string> = new Set(['', 'json', 'protobuf']);

const kafkaFields = {
  name: always(text),
  brokers: always(texts),
  topic: always(text),
  client_id: omitEmpty(text),
  format: omitEmpty(text),
  acks: omitEmpty(text),
  compression: omitEmpty(text),
  buffer_size: omitEmpty(integer),
  tls_config: omitEmpty(optionalStruct(tlsConfig)),
};

const kafka = struct({
  name: 'kafka_outputs',
  fields: kafkaFields,
  finish: (value, refuse) => {
    checkKafka(value, refuse);
    return { ...value, format: value.format === '' ? 'json' : value.format };
  },
});

function checkKafka(value: StructOf<typeof kafkaFields>, refuse: Refuse): void {
  if (value.brokers.length === 0) refuse('event_recorder kafka: at least one broker is required', 'brokers');
  if (value.brokers.includes('')) refuse('event_recorder kafka: broker entries must be non-empty', 'brokers');
  if (!ACKS.has(value.acks)) {
    refuse(`event_recorder kafka: unknown acks "${value.acks}", must be "none", "leader", or "all"`, 'acks');
  }
  if (!COMPRESSIONS.has(value.compression)) {
    refuse(`event_recorder kafka: unknown compression "${value.compression}"`, 'compression');
  }
  if (value.topic === '') refuse('event_recorder kafka output requires a topic');
  if (!FORMATS.has(value.format)) {
    refuse(`event_recorder kafka: unknown format "${value.format}", must be "json" or "protobuf"`, 'format');
  }
}

const stdout = struct({ name: 'stdout_outputs', fields: { name: always(text) } });

export const eventRecorder = struct({
  name: 'event_recorder',
  fields: {
    file_outputs: omitEmpty(list(file)),
    webhook_outputs: omitEmpty(list(webhook)),
    kafka_outputs: omitEmpty(list(kafka)),
    stdout_outputs: omitEmpty(list(stdout)),
  },
  check: (value, _refuse, decoding) => {
    for (const kind of ['file', 'webhook', 'kafka', 'stdout'] as const) {
      const names = new Set<string>();
      for (const output of value[`${kind}_outputs`]) {
        const at = decoding.positionOf(output, 'name');
        if (output.name === '') {
          decoding.warn(at, `event_recorder ${kind} output requires a name since Alertmanager 0.35`);
        } else if (names.has(output.name)) {
          decoding.fail(at, `event_recorder output name "${output.name}" is duplicated for type ${kind}`);
        }
        names.add(output.name);
      }
    }
  },
});
