import { flag, fraction, omitEmpty, optionalStruct, parsed, struct, text } from '@tandem/go/yaml';
import { failure, success } from '@tandem/prometheus/series';

import { headers } from './http-config.ts';
import { tlsConfig } from './tls.ts';
import { duration } from './values.ts';

const clientType = parsed<string>({
  name: 'http or grpc',
  zero: '',
  parse: (raw) =>
    raw === 'http' || raw === 'grpc'
      ? success(raw)
      : failure(`expected tracing client type to be http or grpc, but got ${raw}`),
  format: (value) => value,
});

const fields = {
  client_type: omitEmpty(clientType, 'grpc'),
  endpoint: omitEmpty(text),
  sampling_fraction: omitEmpty(fraction),
  insecure: omitEmpty(flag),
  tls_config: omitEmpty(optionalStruct(tlsConfig)),
  headers: omitEmpty(headers),
  compression: omitEmpty(text),
  timeout: omitEmpty(duration),
};

export const tracing = struct({
  name: 'tracing',
  fields,
  check: (value, refuse) => {
    if (value.endpoint === '') refuse('tracing endpoint must be set');
    if (value.compression !== '' && value.compression !== 'gzip') {
      refuse(`invalid compression type ${value.compression} provided, valid options: gzip`, 'compression');
    }
  },
});
