import { given, struct, type StructOf } from '../../go-yaml/struct.ts';
import { text } from '../../go-yaml/scalars.ts';

import { secretUrl } from '../schema/values.ts';
import { oneOf, overHttp } from './common.ts';

const address = { ...overHttp, webhook_url: given(secretUrl), webhook_url_file: given(text) };

export const msteams = struct({
  name: 'msteams_configs',
  fields: { ...address, title: given(text), summary: given(text), text: given(text) },
  defaults: {
    send_resolved: true,
    title: '{{ template "msteams.default.title" . }}',
    summary: '{{ template "msteams.default.summary" . }}',
    text: '{{ template "msteams.default.text" . }}',
  },
  finish: (value, refuse) => {
    oneOf(value, ['webhook_url', 'webhook_url_file'], refuse);
    return value;
  },
});

export const msteamsV2 = struct({
  name: 'msteamsv2_configs',
  fields: { ...address, title: given(text), text: given(text) },
  defaults: {
    send_resolved: true,
    title: '{{ template "msteamsv2.default.title" . }}',
    text: '{{ template "msteamsv2.default.text" . }}',
  },
  finish: (value, refuse) => {
    oneOf(value, ['webhook_url', 'webhook_url_file'], refuse);
    return value;
  },
});

export type MsteamsConfig = StructOf<(typeof msteams)['fields']>;

/** Version 2 uses Teams workflows instead of connectors. */
export type MsteamsV2Config = StructOf<(typeof msteamsV2)['fields']>;
