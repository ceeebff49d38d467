import { always, flag, omitEmpty, parsed, type Refuse, struct, type StructOf, text } from '@tandem/go/yaml';
import { failure, success } from '@tandem/prometheus/series';

import { countSet } from './secret.ts';
import { secret } from './values.ts';

const VERSIONS: ReadonlySet<string> = new Set(['TLS10', 'TLS11', 'TLS12', 'TLS13']);

const tlsVersion = parsed<string>({
  name: 'a TLS version',
  zero: '',
  parse: (raw) => (VERSIONS.has(raw) ? success(raw) : failure(`unknown TLS version: ${raw}`)),
  format: (value) => value,
});

const fields = {
  ca: omitEmpty(text),
  cert: omitEmpty(text),
  key: omitEmpty(secret),
  ca_file: omitEmpty(text),
  cert_file: omitEmpty(text),
  key_file: omitEmpty(text),
  ca_ref: omitEmpty(text),
  cert_ref: omitEmpty(text),
  key_ref: omitEmpty(text),
  server_name: omitEmpty(text),
  insecure_skip_verify: always(flag),
  min_version: omitEmpty(tlsVersion),
  max_version: omitEmpty(tlsVersion),
};

export type TlsConfig = StructOf<typeof fields>;

export const tlsConfig = struct({
  name: 'tls_config',
  fields,
  check: checkTls,
});

function checkTls(value: TlsConfig, refuse: Refuse): void {
  const certs = countSet(value.cert, value.cert_file, value.cert_ref);
  const keys = countSet(value.key, value.key_file, value.key_ref);
  if (countSet(value.ca, value.ca_file, value.ca_ref) > 1) {
    refuse('at most one of ca, ca_file & ca_ref must be configured', 'ca');
  }
  if (certs > 1) refuse('at most one of cert, cert_file & cert_ref must be configured', 'cert');
  if (keys > 1) refuse('at most one of key and key_file must be configured', 'key');
  if (certs > 0 && keys === 0) {
    refuse('exactly one of key or key_file must be configured when a client certificate is configured');
  }
  if (keys > 0 && certs === 0) {
    refuse('exactly one of cert or cert_file must be configured when a client key is configured');
  }
}
