import { given, struct, type StructOf } from '../../go-yaml/struct.ts';
import { text } from '../../go-yaml/scalars.ts';

import { secretUrl } from '../schema/values.ts';
import { oneOf, overHttp } from './common.ts';

export const discord = struct({
  name: 'discord_configs',
  fields: {
    ...overHttp,
    webhook_url: given(secretUrl),
    webhook_url_file: given(text),
    content: given(text),
    title: given(text),
    message: given(text),
    username: given(text),
    avatar_url: given(text),
  },
  defaults: {
    send_resolved: true,
    title: '{{ template "discord.default.title" . }}',
    message: '{{ template "discord.default.message" . }}',
  },
  finish: (value, refuse) => {
    oneOf(value, ['webhook_url', 'webhook_url_file'], refuse);
    return value;
  },
});

export type DiscordConfig = StructOf<(typeof discord)['fields']>;
