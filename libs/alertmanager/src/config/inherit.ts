import { formatGoUrl, type GoUrl } from '@tandem/go/net';
import type { Fields, StructType } from '@tandem/go/yaml';

import { mattermost, rocketchat, telegram, webex, wechat } from './receivers/chat.ts';
import { email, type EmailConfig } from './receivers/email.ts';
import { jira, opsgenie, pagerduty, victorops } from './receivers/incident.ts';
import {
  type IntegrationConfig,
  type IntegrationKey,
  mapIntegrations,
  type ReceiverConfig,
} from './receivers/receiver.ts';
import { checkSlackUpdates, type SlackConfig } from './receivers/slack.ts';
import type { GlobalConfig } from './schema/global.ts';
import type { HttpConfig } from './schema/http-config.ts';
import type { RouteConfig } from './schema/route.ts';
import { countSet, SecretText } from './schema/secret.ts';

/**
 * An integration that has neither a key nor its twin ending in `_file` takes both from `global`. If they are not there
 * either, the error is `missing`.
 */
type Setting<Key = string> = readonly [key: Key, global: keyof GlobalConfig, missing?: string];

interface Inheriting {
  readonly fields: Fields;
  /** In the order in which Alertmanager checks them. */
  readonly settings: readonly Setting[];
}

function inheriting<F extends Fields>(
  { fields }: StructType<F>,
  settings: readonly Setting<keyof F & string>[],
): Inheriting {
  return { fields, settings };
}

/** Every integration also inherits `http_config`. Slack has rules of its own. */
const INHERITED: Partial<Record<IntegrationKey, Inheriting>> = {
  email_configs: inheriting(email, [
    ['smarthost', 'smtp_smarthost', 'no global SMTP smarthost set'],
    ['from', 'smtp_from', 'no global SMTP from set'],
    ['hello', 'smtp_hello'],
    ['tls_config', 'smtp_tls_config'],
    ['auth_username', 'smtp_auth_username'],
    ['auth_password', 'smtp_auth_password'],
    ['auth_secret', 'smtp_auth_secret'],
    ['auth_identity', 'smtp_auth_identity'],
    ['require_tls', 'smtp_require_tls'],
    ['force_implicit_tls', 'smtp_force_implicit_tls'],
  ]),
  jira_configs: inheriting(jira, [['api_url', 'jira_api_url', 'no global Jira Cloud URL set']]),
  mattermost_configs: inheriting(mattermost, [
    ['webhook_url', 'mattermost_webhook_url', 'missing webhook_url or webhook_url_file on mattermost_config'],
  ]),
  opsgenie_configs: inheriting(opsgenie, [
    ['api_url', 'opsgenie_api_url', 'no global OpsGenie URL set'],
    ['api_key', 'opsgenie_api_key', 'no global OpsGenie API Key set either inline or in a file'],
  ]),
  pagerduty_configs: inheriting(pagerduty, [['url', 'pagerduty_url', 'no global PagerDuty URL set']]),
  rocketchat_configs: inheriting(rocketchat, [
    ['api_url', 'rocketchat_api_url'],
    ['token_id', 'rocketchat_token_id', 'no global Rocketchat TokenID set either inline or in a file'],
    ['token', 'rocketchat_token', 'no global Rocketchat Token set either inline or in a file'],
  ]),
  telegram_configs: inheriting(telegram, [
    ['api_url', 'telegram_api_url'],
    ['bot_token', 'telegram_bot_token', 'missing bot_token or bot_token_file on telegram_config'],
  ]),
  victorops_configs: inheriting(victorops, [
    ['api_url', 'victorops_api_url', 'no global VictorOps URL set'],
    ['api_key', 'victorops_api_key', 'no global VictorOps API Key set'],
  ]),
  webex_configs: inheriting(webex, [['api_url', 'webex_api_url', 'no global Webex URL set']]),
  wechat_configs: inheriting(wechat, [
    ['api_url', 'wechat_api_url', 'no global Wechat URL set'],
    ['api_secret', 'wechat_api_secret', 'no global Wechat Api Secret set either inline or in a file'],
    ['corp_id', 'wechat_api_corp_id', 'no global Wechat CorpID set'],
  ]),
};

/** The integrations whose `api_url` gets a trailing `/`. */
const WITH_SLASH = ['opsgenie', 'wechat', 'victorops'] as const;

/** Fills in the receivers' unset values from `global`. */
export function inheritAll(receivers: readonly ReceiverConfig[], inheritance: Inheritance): readonly ReceiverConfig[] {
  return receivers.map((receiver) => mapIntegrations(receiver, (config, key) => inherit(config, key, inheritance)));
}

function inherit(config: IntegrationConfig, type: IntegrationKey, inheritance: Inheritance): object {
  const { global, reportMissing } = inheritance;
  if ('app_token' in config) {
    const slack = inheritSlack(config, inheritance);
    checkSlackUpdates(slack, (message, key) => reportMissing(config, message, key));
    return slack;
  }
  const result: Record<string, unknown> = { ...config };
  const { fields = {}, settings = [] } = INHERITED[type] ?? {};
  const isGiven = (key: string): boolean =>
    [key, `${key}_file`].some((name) => fields[name]?.type.isZero(result[name]) === false);
  for (const [key, from, missing] of settings) {
    if (isGiven(key)) continue;
    result[key] = global[from];
    if (`${key}_file` in fields) result[`${key}_file`] = Reflect.get(global, `${from}_file`);
    if (missing !== undefined && !isGiven(key)) reportMissing(config, missing);
  }
  if (WITH_SLASH.some((name) => type === `${name}_configs`))
    result['api_url'] = withTrailingSlash(result['api_url'] as GoUrl | undefined);
  if ('http_config' in config) result['http_config'] = inheritHttp(config.http_config, type, global);
  return result;
}

/** A Teams workflow with its own HTTP settings still inherits the proxy. */
function inheritHttp(own: HttpConfig | undefined, type: IntegrationKey, global: GlobalConfig): HttpConfig | undefined {
  if (own === undefined || type !== 'msteamsv2_configs') return own ?? global.http_config;
  return { ...own, proxy_url: own.proxy_url ?? global.http_config?.proxy_url };
}

/**
 * Adds a trailing `/` to each global API URL that a receiver inherits. Alertmanager modifies `global` in the same way,
 * and that shows in the printed configuration.
 */
export function addTrailingSlashes(global: GlobalConfig, receivers: readonly ReceiverConfig[]): GlobalConfig {
  const result = { ...global };
  for (const name of WITH_SLASH) {
    const isInherited = receivers.some((receiver) =>
      receiver[`${name}_configs`].some((config) => config.api_url === undefined),
    );
    if (isInherited) result[`${name}_api_url`] = withTrailingSlash(global[`${name}_api_url`]);
  }
  return result;
}

const SUBJECT = '{{ template "email.default.subject" . }}';

/** Adds the default email headers, but only to receivers that a route uses. */
export function withEmailHeaders(receivers: readonly ReceiverConfig[], root: RouteConfig): readonly ReceiverConfig[] {
  const used = receiversOf(root);
  return receivers.map((receiver) => {
    if (!used.has(receiver.name)) return receiver;
    return { ...receiver, email_configs: receiver.email_configs.map(withHeaders) };
  });
}

function withHeaders(config: EmailConfig): EmailConfig {
  const { headers, to, from } = config;
  return { ...config, headers: new Map([['Subject', SUBJECT], ['To', to], ['From', from], ...headers]) };
}

/** Returns the names of the receivers used in a routing tree. */
export function receiversOf(route: RouteConfig): ReadonlySet<string> {
  const below = route.routes.flatMap((child) => [...receiversOf(child)]);
  return new Set(route.receiver === '' ? below : [route.receiver, ...below]);
}

/**
 * Slack uses an incoming webhook or an app token. The global token is inherited unless the integration has its own
 * URL, token or authorization. A token then determines both the URL and the authorization.
 */
function inheritSlack(config: SlackConfig, { global, reportMissing }: Inheritance): SlackConfig {
  const appUrl = config.app_url ?? global.slack_app_url;
  if (appUrl === undefined) {
    reportMissing(config, 'no global Slack App URL set');
    return config;
  }
  const token = resolveSlackToken(config, global);
  const address = resolveSlackUrl(config, global);
  const byApp = countSet(token.app_token, token.app_token_file) > 0;
  if (address.api_url === undefined && address.api_url_file === '' && !byApp) {
    reportMissing(config, 'no Slack API URL nor App token set either inline or in a file');
  }
  const http = config.http_config ?? global.http_config;
  const inherited = { ...config, ...token, ...address, app_url: appUrl, http_config: http };
  if (!byApp || http === undefined) return inherited;
  if (http.authorization !== undefined) {
    reportMissing(config, "http authorization can't be set when using Slack App tokens");
    return inherited;
  }
  const authorization = {
    type: 'Bearer',
    credentials: token.app_token,
    credentials_file: token.app_token_file,
    credentials_ref: '',
  };
  return { ...inherited, api_url: new SecretText(formatGoUrl(appUrl)), http_config: { ...http, authorization } };
}

function resolveSlackToken(
  config: SlackConfig,
  global: GlobalConfig,
): Pick<SlackConfig, 'app_token' | 'app_token_file'> {
  const hasToken = countSet(config.app_token, config.app_token_file) > 0;
  if (hasToken || config.http_config?.authorization !== undefined || config.api_url !== undefined) {
    return { app_token: config.app_token, app_token_file: config.app_token_file };
  }
  return { app_token: global.slack_app_token, app_token_file: global.slack_app_token_file };
}

function resolveSlackUrl(config: SlackConfig, global: GlobalConfig): Pick<SlackConfig, 'api_url' | 'api_url_file'> {
  if (config.api_url !== undefined || config.api_url_file !== '') {
    return { api_url: config.api_url, api_url_file: config.api_url_file };
  }
  return { api_url: global.slack_api_url, api_url_file: global.slack_api_url_file };
}

/** Reports a setting that neither the integration nor `global` provides. */
type ReportMissing = (integration: object, message: string, key?: string) => void;

interface Inheritance {
  readonly global: GlobalConfig;
  readonly reportMissing: ReportMissing;
}

function withTrailingSlash(url: GoUrl | undefined): GoUrl | undefined {
  return url === undefined || url.path.endsWith('/') ? url : { ...url, path: `${url.path}/` };
}
