import { formatGoUrl } from '@tandem/go/net';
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
  texts,
} from '@tandem/go/yaml';

import { httpConfig } from './http-config.ts';
import { atMostOne, countSet } from './secret.ts';
import { tlsConfig } from './tls.ts';
import { duration, hostPort, mustParseUrl, secret, secretUrl, url } from './values.ts';

const fields = {
  resolve_timeout: always(duration, 300_000),
  http_config: omitEmpty(optionalStruct(httpConfig), httpConfig.initial()),
  jira_api_url: omitEmpty(url),
  smtp_from: omitEmpty(text),
  smtp_hello: omitEmpty(text, 'localhost'),
  smtp_smarthost: omitEmpty(hostPort),
  smtp_auth_username: omitEmpty(text),
  smtp_auth_password: omitEmpty(secret),
  smtp_auth_password_file: omitEmpty(text),
  smtp_auth_secret: omitEmpty(secret),
  smtp_auth_secret_file: omitEmpty(text),
  smtp_auth_identity: omitEmpty(text),
  smtp_require_tls: always(flag, true),
  smtp_tls_config: omitEmpty(optionalStruct(tlsConfig), tlsConfig.zero()),
  smtp_force_implicit_tls: omitEmpty(optional(flag)),
  slack_api_url: omitEmpty(secretUrl),
  slack_api_url_file: omitEmpty(text),
  slack_app_token: omitEmpty(secret),
  slack_app_token_file: omitEmpty(text),
  slack_app_url: omitEmpty(url, mustParseUrl('https://slack.com/api/chat.postMessage')),
  pagerduty_url: omitEmpty(url, mustParseUrl('https://events.pagerduty.com/v2/enqueue')),
  opsgenie_api_url: omitEmpty(url, mustParseUrl('https://api.opsgenie.com/')),
  opsgenie_api_key: omitEmpty(secret),
  opsgenie_api_key_file: omitEmpty(text),
  wechat_api_url: omitEmpty(url, mustParseUrl('https://qyapi.weixin.qq.com/cgi-bin/')),
  wechat_api_secret: omitEmpty(secret),
  wechat_api_secret_file: omitEmpty(text),
  wechat_api_corp_id: omitEmpty(text),
  victorops_api_url: omitEmpty(url, mustParseUrl('https://alert.victorops.com/integrations/generic/20131114/alert/')),
  victorops_api_key: omitEmpty(secret),
  victorops_api_key_file: omitEmpty(text),
  telegram_api_url: omitEmpty(url, mustParseUrl('https://api.telegram.org')),
  telegram_bot_token: omitEmpty(secret),
  telegram_bot_token_file: omitEmpty(text),
  webex_api_url: omitEmpty(url, mustParseUrl('https://webexapis.com/v1/messages')),
  rocketchat_api_url: omitEmpty(url, mustParseUrl('https://open.rocket.chat/')),
  rocketchat_token: omitEmpty(optional(secret)),
  rocketchat_token_file: omitEmpty(text),
  rocketchat_token_id: omitEmpty(optional(secret)),
  rocketchat_token_id_file: omitEmpty(text),
  mattermost_webhook_url: omitEmpty(secretUrl),
  mattermost_webhook_url_file: omitEmpty(text),
  /** Tandem's own: the labels that rule authors write. An empty list differs from none. */
  authored_labels: omitEmpty(optional(texts)),
};

/** Defaults for all receivers. Durations are in ms. */
export type GlobalConfig = StructOf<typeof fields>;

export const globalConfig = struct({
  name: 'global',
  fields,
});

/** The settings with a twin ending in `_file`, in the order in which Alertmanager checks them. */
const ALTERNATIVES = [
  'slack_app_token',
  'slack_api_url',
  'opsgenie_api_key',
  'victorops_api_key',
  'telegram_bot_token',
  'smtp_auth_password',
  'rocketchat_token',
  'rocketchat_token_id',
  'smtp_auth_secret',
  'wechat_api_secret',
  'mattermost_webhook_url',
] as const satisfies readonly (keyof GlobalConfig)[];

/** Rejects mutually exclusive settings in `global`. */
export function checkGlobal(global: GlobalConfig, refuse: Refuse): void {
  for (const key of ALTERNATIVES) atMostOne(global, key, refuse);
  const byApp = countSet(global.slack_app_token, global.slack_app_token_file) > 0;
  const byWebhook = global.slack_api_url !== undefined || global.slack_api_url_file !== '';
  // Both are allowed if the URLs are equal, which is an older way to give each receiver its own token.
  const appUrl = global.slack_app_url === undefined ? undefined : formatGoUrl(global.slack_app_url);
  if (byApp && byWebhook && global.slack_api_url?.reveal() !== appUrl) {
    refuse(
      'at most one of slack_app_token/slack_app_token_file & slack_api_url/slack_api_url_file must be configured',
      'slack_app_token',
    );
  }
}
