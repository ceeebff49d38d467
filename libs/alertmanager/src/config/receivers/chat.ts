// This file holds the schemas of the integrations for chat services. Slack has its own file.
import { always, flag, integer, listOf, omitEmpty, optional, optionalStruct, struct, text } from '@tandem/go/yaml';

import { atMostOne, oneOf } from '../schema/secret.ts';
import { secret, secretUrl, timeout, url } from '../schema/values.ts';
import { attachmentFields, httpIntegration } from './common.ts';

const webhookFields = {
  ...httpIntegration({ sendResolved: true }),
  webhook_url: omitEmpty(secretUrl),
  webhook_url_file: omitEmpty(text),
};

export const discord = struct({
  name: 'discord_configs',
  fields: {
    ...webhookFields,
    content: omitEmpty(text),
    title: omitEmpty(text, '{{ template "discord.default.title" . }}'),
    message: omitEmpty(text, '{{ template "discord.default.message" . }}'),
    username: omitEmpty(text),
    avatar_url: omitEmpty(text),
  },
  check: (value, refuse) => oneOf(value, 'webhook_url', refuse),
});

const attachment = struct({
  name: 'attachments',
  fields: {
    fallback: omitEmpty(text),
    color: omitEmpty(text),
    pretext: omitEmpty(text),
    text: omitEmpty(text),
    author_name: omitEmpty(text),
    author_link: omitEmpty(text),
    author_icon: omitEmpty(text),
    title: omitEmpty(text),
    title_link: omitEmpty(text),
    fields: attachmentFields('Mattermost'),
    thumb_url: omitEmpty(text),
    footer: omitEmpty(text),
    footer_icon: omitEmpty(text),
    image_url: omitEmpty(text),
  },
});

const props = struct({ name: 'props', fields: { card: omitEmpty(text) } });

const priority = struct({
  name: 'priority',
  fields: { priority: omitEmpty(text), requested_ack: omitEmpty(flag), persistent_notifications: omitEmpty(flag) },
});

export const mattermost = struct({
  name: 'mattermost_configs',
  fields: {
    ...webhookFields,
    channel: omitEmpty(text),
    username: omitEmpty(text, '{{ template "mattermost.default.username" . }}'),
    text: omitEmpty(text, '{{ template "mattermost.default.text" . }}'),
    fallback: omitEmpty(text, '{{ template "mattermost.default.fallback" . }}'),
    color: omitEmpty(text, '{{ template "mattermost.default.color" . }}'),
    pretext: omitEmpty(text),
    author_name: omitEmpty(text),
    author_link: omitEmpty(text),
    author_icon: omitEmpty(text),
    title: omitEmpty(text, '{{ template "mattermost.default.title" . }}'),
    title_link: omitEmpty(text, '{{ template "mattermost.default.titlelink" . }}'),
    fields: attachmentFields('Mattermost'),
    thumb_url: omitEmpty(text),
    footer: omitEmpty(text),
    footer_icon: omitEmpty(text),
    image_url: omitEmpty(text),
    icon_url: omitEmpty(text),
    icon_emoji: omitEmpty(text),
    attachments: omitEmpty(listOf(attachment, 'missing attachment: an item of attachments is empty')),
    type: omitEmpty(text),
    props: omitEmpty(optionalStruct(props)),
    priority: omitEmpty(optionalStruct(priority)),
  },
  check: (value, refuse) => atMostOne(value, 'webhook_url', refuse),
});

export const msteams = struct({
  name: 'msteams_configs',
  fields: {
    ...webhookFields,
    title: omitEmpty(text, '{{ template "msteams.default.title" . }}'),
    summary: omitEmpty(text, '{{ template "msteams.default.summary" . }}'),
    text: omitEmpty(text, '{{ template "msteams.default.text" . }}'),
  },
  check: (value, refuse) => oneOf(value, 'webhook_url', refuse),
});

/** Version 2 uses Teams workflows instead of connectors. */
export const msteamsV2 = struct({
  name: 'msteamsv2_configs',
  fields: {
    ...webhookFields,
    title: omitEmpty(text, '{{ template "msteamsv2.default.title" . }}'),
    text: omitEmpty(text, '{{ template "msteamsv2.default.text" . }}'),
  },
  check: (value, refuse) => oneOf(value, 'webhook_url', refuse),
});

// These keys have no underscores. Alertmanager tags them only for JSON, so YAML uses the lowercased Go field names.
const rocketchatField = struct({
  name: 'fields',
  fields: { short: always(optional(flag)), title: always(text), value: always(text) },
});

const action = struct({
  name: 'actions',
  fields: {
    type: always(text),
    text: always(text),
    url: always(text),
    imageurl: always(text),
    iswebview: always(flag),
    webviewheightratio: always(text),
    msg: always(text),
    msginchatwindow: always(flag),
    msgprocessingtype: always(text),
  },
});

export const rocketchat = struct({
  name: 'rocketchat_configs',
  fields: {
    ...httpIntegration({ sendResolved: false }),
    api_url: omitEmpty(url),
    token_id: omitEmpty(optional(secret)),
    token_id_file: omitEmpty(text),
    token: omitEmpty(optional(secret)),
    token_file: omitEmpty(text),
    channel: omitEmpty(text),
    color: omitEmpty(text, '{{ if eq .Status "firing" }}red{{ else }}green{{ end }}'),
    title: omitEmpty(text, '{{ template "rocketchat.default.title" . }}'),
    title_link: omitEmpty(text, '{{ template "rocketchat.default.titlelink" . }}'),
    text: omitEmpty(text, '{{ template "rocketchat.default.text" . }}'),
    message_text: omitEmpty(text),
    fields: omitEmpty(listOf(rocketchatField, 'missing field: an item of fields is empty')),
    short_fields: always(flag),
    emoji: omitEmpty(text, '{{ template "rocketchat.default.emoji" . }}'),
    icon_url: omitEmpty(text, '{{ template "rocketchat.default.iconurl" . }}'),
    image_url: omitEmpty(text),
    thumb_url: omitEmpty(text),
    link_names: always(flag),
    actions: omitEmpty(listOf(action, 'missing action: an item of actions is empty')),
  },
  check: (value, refuse) => {
    for (const key of ['token', 'token_id'] as const) {
      const file = `${key}_file` as const;
      if (value[key] !== undefined && value[file] !== '') {
        refuse(`at most one of ${key} & ${file} must be configured`, file);
      }
    }
  },
});

const TELEGRAM_PARSE_MODES: ReadonlySet<string> = new Set(['', 'Markdown', 'MarkdownV2', 'HTML']);

export const telegram = struct({
  name: 'telegram_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    api_url: always(url),
    bot_token: omitEmpty(secret),
    bot_token_file: omitEmpty(text),
    chat_id: omitEmpty(integer),
    chat_id_file: omitEmpty(text),
    message_thread_id: omitEmpty(integer),
    message: omitEmpty(text, '{{ template "telegram.default.message" . }}'),
    disable_notifications: omitEmpty(flag),
    parse_mode: omitEmpty(text, 'HTML'),
    timeout: always(timeout),
  },
  check: (value, refuse) => {
    atMostOne(value, 'bot_token', refuse);
    const { chat_id: chat, chat_id_file: file } = value;
    if (chat === 0 && file === '') refuse('missing chat_id or chat_id_file on telegram_config');
    if (chat !== 0 && file !== '') refuse('at most one of chat_id & chat_id_file must be configured', 'chat_id_file');
    if (!TELEGRAM_PARSE_MODES.has(value.parse_mode)) {
      refuse('unknown parse_mode on telegram_config, must be Markdown, MarkdownV2, HTML or empty string', 'parse_mode');
    }
  },
});

export const webex = struct({
  name: 'webex_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    api_url: omitEmpty(url),
    message: omitEmpty(text, '{{ template "webex.default.message" . }}'),
    room_id: always(text),
  },
  check: (value, refuse) => {
    if (value.room_id === '') refuse('missing room_id on webex_config');
    if (value.http_config?.authorization === undefined) refuse('missing webex_configs.http_config.authorization');
  },
});

const WECHAT_MESSAGE_TYPES = '^(text|markdown)$';

export const wechat = struct({
  name: 'wechat_configs',
  fields: {
    ...httpIntegration({ sendResolved: false }),
    api_secret: omitEmpty(secret),
    api_secret_file: omitEmpty(text),
    corp_id: omitEmpty(text),
    message: omitEmpty(text, '{{ template "wechat.default.message" . }}'),
    api_url: omitEmpty(url),
    to_user: omitEmpty(text, '{{ template "wechat.default.to_user" . }}'),
    to_party: omitEmpty(text, '{{ template "wechat.default.to_party" . }}'),
    to_tag: omitEmpty(text, '{{ template "wechat.default.to_tag" . }}'),
    agent_id: omitEmpty(text, '{{ template "wechat.default.agent_id" . }}'),
    message_type: omitEmpty(text),
  },
  finish: (value, refuse) => {
    const type = value.message_type === '' ? 'text' : value.message_type;
    if (!new RegExp(WECHAT_MESSAGE_TYPES).test(type)) {
      refuse(`weChat message type "${type}" does not match valid options ${WECHAT_MESSAGE_TYPES}`, 'message_type');
    }
    atMostOne(value, 'api_secret', refuse);
    return { ...value, message_type: type };
  },
});
