import {
  always,
  flag,
  listOf,
  omitEmpty,
  optionalStruct,
  type Refuse,
  struct,
  type StructOf,
  text,
  texts,
} from '@tandem/go/yaml';

import { atMostOne, countSet } from '../schema/secret.ts';
import { secret, secretUrl, timeout, url } from '../schema/values.ts';
import { attachmentFields, httpIntegration } from './common.ts';

const POST_MESSAGE = 'https://slack.com/api/chat.postMessage';

const confirmation = struct({
  name: 'confirm',
  fields: { text: omitEmpty(text), title: omitEmpty(text), ok_text: omitEmpty(text), dismiss_text: omitEmpty(text) },
  check: (value, refuse) => {
    if (value.text === '') refuse('missing text in Slack confirmation configuration');
  },
});

const action = struct({
  name: 'actions',
  fields: {
    type: omitEmpty(text),
    text: omitEmpty(text),
    url: omitEmpty(text),
    style: omitEmpty(text),
    name: omitEmpty(text),
    value: omitEmpty(text),
    confirm: omitEmpty(optionalStruct(confirmation)),
  },
  finish: (value, refuse) => {
    for (const key of ['type', 'text'] as const) {
      if (value[key] === '') refuse(`missing ${key} in Slack action configuration`);
    }
    // An action with a URL is a link, so the button settings are cleared.
    if (value.url !== '') return { ...value, name: '', value: '', confirm: undefined };
    if (value.name === '') refuse('missing name or url in Slack action configuration');
    return value;
  },
});

export const slack = struct({
  name: 'slack_configs',
  fields: {
    ...httpIntegration({ sendResolved: false }),
    api_url: omitEmpty(secretUrl),
    api_url_file: omitEmpty(text),
    app_token: omitEmpty(secret),
    app_token_file: omitEmpty(text),
    app_url: omitEmpty(url),
    channel: omitEmpty(text),
    username: omitEmpty(text, '{{ template "slack.default.username" . }}'),
    color: omitEmpty(text, '{{ template "slack.default.color" . }}'),
    title: omitEmpty(text, '{{ template "slack.default.title" . }}'),
    title_link: omitEmpty(text, '{{ template "slack.default.titlelink" . }}'),
    pretext: omitEmpty(text, '{{ template "slack.default.pretext" . }}'),
    text: omitEmpty(text, '{{ template "slack.default.text" . }}'),
    message_text: omitEmpty(text),
    fields: attachmentFields('Slack'),
    short_fields: always(flag),
    footer: omitEmpty(text, '{{ template "slack.default.footer" . }}'),
    fallback: omitEmpty(text, '{{ template "slack.default.fallback" . }}'),
    callback_id: omitEmpty(text, '{{ template "slack.default.callbackid" . }}'),
    icon_emoji: omitEmpty(text, '{{ template "slack.default.iconemoji" . }}'),
    icon_url: omitEmpty(text, '{{ template "slack.default.iconurl" . }}'),
    image_url: omitEmpty(text),
    thumb_url: omitEmpty(text),
    link_names: always(flag),
    mrkdwn_in: omitEmpty(texts),
    actions: omitEmpty(listOf(action, 'missing action: an item of actions is empty')),
    update_message: always(flag),
    post_updates_to_thread: always(flag),
    timeout: always(timeout),
  },
  check: (value, refuse) => {
    atMostOne(value, 'api_url', refuse);
    atMostOne(value, 'app_token', refuse);
    const { api_url: api, api_url_file: file, app_token: token, app_token_file: tokenFile } = value;
    if ((api !== undefined || file !== '') && countSet(token, tokenFile) > 0) {
      refuse('at most one of api_url/api_url_file & app_token/app_token_file must be configured', 'app_token');
    }
  },
});

/** Durations are in ms. */
export type SlackConfig = StructOf<(typeof slack)['fields']>;

/** Only the Web API can edit or answer a message. `config` has already inherited its URL from `global`. */
export function checkSlackUpdates(config: SlackConfig, refuse: Refuse): void {
  for (const key of ['update_message', 'post_updates_to_thread'] as const) {
    if (!config[key]) continue;
    if (config.api_url === undefined) {
      if (config.api_url_file !== '') refuse(`${key} can't be used with api_url_file`, key);
    } else if (config.api_url.reveal() !== POST_MESSAGE) {
      refuse(`${key} can only be used with bot tokens. api_url must be set to ${POST_MESSAGE}`, key);
    }
  }
}
