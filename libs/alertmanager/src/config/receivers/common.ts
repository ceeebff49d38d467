import {
  always,
  type Field,
  flag,
  listOf,
  omitEmpty,
  optional,
  optionalStruct,
  struct,
  type StructOf,
  text,
} from '@tandem/go/yaml';

import { type HttpConfig, httpConfig } from '../schema/http-config.ts';

/** The fields that all HTTP integrations share, with the default of `send_resolved`. */
export function httpIntegration({ sendResolved }: { readonly sendResolved: boolean }): {
  readonly send_resolved: Field<boolean>;
  readonly http_config: Field<HttpConfig | undefined>;
} {
  return { send_resolved: always(flag, sendResolved), http_config: omitEmpty(optionalStruct(httpConfig)) };
}

const tableField = { title: omitEmpty(text), value: omitEmpty(text), short: omitEmpty(optional(flag)) };

/** The table in an attachment, which Mattermost has taken over from Slack. */
export function attachmentFields(chat: string): Field<readonly StructOf<typeof tableField>[]> {
  const field = struct({
    name: 'fields',
    fields: tableField,
    check: (value, refuse) => {
      for (const key of ['title', 'value'] as const) {
        if (value[key] === '') refuse(`missing ${key} in ${chat} field configuration`);
      }
    },
  });
  return omitEmpty(listOf(field, 'missing field: an item of fields is empty'));
}
