import { parseHostPort } from '@tandem/go/net';
import {
  always,
  anyValue,
  count,
  flag,
  omitEmpty,
  optionalStruct,
  struct,
  text,
  textMap,
  texts,
} from '@tandem/go/yaml';

import { isSet, oneOf } from '../schema/secret.ts';
import { tlsConfig } from '../schema/tls.ts';
import { secret } from '../schema/values.ts';

const MECHANISMS = ['plain', 'scram-sha-256', 'scram-sha-512'];

const sasl = struct({
  name: 'sasl',
  fields: {
    mechanism: always(text),
    username: always(text),
    password: omitEmpty(secret),
    password_file: omitEmpty(text),
  },
  check: (value, refuse) => {
    if (!MECHANISMS.includes(value.mechanism.toLowerCase())) {
      refuse(`sasl mechanism must be one of ${MECHANISMS.join(', ')}`, 'mechanism');
    }
    if (value.username === '') refuse('missing username in sasl config');
    oneOf(value, 'password', refuse);
  },
});

/** Alertmanager has no such receiver. */
export const kafka = struct({
  name: 'kafka_configs',
  fields: {
    send_resolved: always(flag, true),
    topic: always(text),
    brokers: omitEmpty(texts),
    client_id: omitEmpty(text),
    tls_config: omitEmpty(optionalStruct(tlsConfig)),
    sasl: omitEmpty(optionalStruct(sasl)),
    key: omitEmpty(text),
    headers: omitEmpty(textMap),
    payload: omitEmpty(anyValue),
    message: omitEmpty(text),
    max_alerts: omitEmpty(count),
  },
  check: (value, refuse) => {
    if (value.topic === '') refuse('missing topic in kafka config');
    else if (!/^[\w.-]{1,249}$/u.test(value.topic)) {
      refuse('topic must be at most 249 letters, digits, dots, underscores and hyphens', 'topic');
    }
    for (const broker of value.brokers)
      if (!isAddress(broker)) refuse(`broker "${broker}" must be host:port`, 'brokers');
    for (const key of ['client_id', 'tls_config', 'sasl'] as const) {
      if (value.brokers.length === 0 && isSet(value[key])) refuse(`${key} requires brokers`, key);
    }
    if (value.payload !== null && value.message !== '')
      refuse('at most one of payload & message must be configured', 'message');
  },
});

function isAddress(broker: string): boolean {
  const address = parseHostPort(broker);
  if (!address.ok) return false;
  const { host, port } = address.value;
  return /^[^\s/]+$/u.test(host) && /^[1-9]\d*$/u.test(port) && Number(port) < 65_536;
}
