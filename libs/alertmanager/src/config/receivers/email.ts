import {
  always,
  flag,
  omitEmpty,
  optional,
  optionalStruct,
  type Refuse,
  struct,
  type StructOf,
  text,
  textMap,
} from '@tandem/go/yaml';

import { canonicalHeader } from '../schema/http-config.ts';
import { tlsConfig } from '../schema/tls.ts';
import { hostPort, secret } from '../schema/values.ts';

const threading = struct({
  name: 'threading',
  fields: { enabled: omitEmpty(flag), thread_by_date: omitEmpty(text) },
});

const fields = {
  send_resolved: always(flag),
  to: omitEmpty(text),
  from: omitEmpty(text),
  hello: omitEmpty(text),
  smarthost: omitEmpty(hostPort),
  auth_username: omitEmpty(text),
  auth_password: omitEmpty(secret),
  auth_password_file: omitEmpty(text),
  auth_secret: omitEmpty(secret),
  auth_secret_file: omitEmpty(text),
  auth_identity: omitEmpty(text),
  headers: omitEmpty(textMap),
  html: omitEmpty(text, '{{ template "email.default.html" . }}'),
  text: omitEmpty(text),
  require_tls: omitEmpty(optional(flag)),
  tls_config: omitEmpty(optionalStruct(tlsConfig)),
  force_implicit_tls: omitEmpty(optional(flag)),
  threading: omitEmpty(threading),
};

export type EmailConfig = StructOf<typeof fields>;

export const email = struct({
  name: 'email_configs',
  fields,
  finish: (value, refuse) => {
    if (value.to === '') refuse('missing to address in email config');
    const headers = new Map<string, string>();
    for (const [name, content] of value.headers) {
      const canonical = canonicalHeader(name);
      if (headers.has(canonical)) refuse(`duplicate header "${canonical}" in email config`, 'headers');
      headers.set(canonical, content);
    }
    checkThreading({ ...value, headers }, refuse);
    return { ...value, headers };
  },
});

function checkThreading({ threading: { enabled, thread_by_date: by }, headers }: EmailConfig, refuse: Refuse): void {
  if (!enabled) return;
  for (const name of ['References', 'In-Reply-To']) {
    if (headers.has(name)) {
      refuse(`conflicting configuration: threading.enabled conflicts with custom ${name} header`, 'threading');
    }
  }
  if (by !== 'none' && by !== 'daily') refuse("threading.thread_by_date must be either 'none' or 'daily'", 'threading');
}
