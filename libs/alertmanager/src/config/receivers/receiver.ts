import {
  always,
  type Field,
  type Fields,
  listOf,
  omitEmpty,
  struct,
  type StructOf,
  type StructType,
  text,
  textMap,
} from '@tandem/go/yaml';

import { discord, mattermost, msteams, msteamsV2, rocketchat, telegram, webex, wechat } from './chat.ts';
import { email } from './email.ts';
import { incidentio, jira, opsgenie, pagerduty, victorops } from './incident.ts';
import { kafka } from './kafka.ts';
import { pushover, sns } from './push.ts';
import { slack } from './slack.ts';
import { webhook } from './webhook.ts';

function integrations<F extends Fields>(type: StructType<F>, name: string): Field<readonly StructOf<F>[]> {
  return omitEmpty(listOf<StructOf<F>>(type, `missing ${name} config`));
}

const fields = {
  name: always(text),
  labels: omitEmpty(textMap),
  discord_configs: integrations(discord, 'discord'),
  email_configs: integrations(email, 'email'),
  incidentio_configs: integrations(incidentio, 'incidentio'),
  pagerduty_configs: integrations(pagerduty, 'pagerduty'),
  slack_configs: integrations(slack, 'slack'),
  webhook_configs: integrations(webhook, 'webhook'),
  opsgenie_configs: integrations(opsgenie, 'opsgenie'),
  wechat_configs: integrations(wechat, 'wechat'),
  pushover_configs: integrations(pushover, 'pushover'),
  victorops_configs: integrations(victorops, 'victorops'),
  sns_configs: integrations(sns, 'sns'),
  telegram_configs: integrations(telegram, 'telegram'),
  webex_configs: integrations(webex, 'webex'),
  msteams_configs: integrations(msteams, 'msteams'),
  msteamsv2_configs: integrations(msteamsV2, 'msteamsv2'),
  jira_configs: integrations(jira, 'jira'),
  rocketchat_configs: integrations(rocketchat, 'rocketchat'),
  mattermost_configs: integrations(mattermost, 'mattermost'),
  kafka_configs: integrations(kafka, 'kafka'),
};

export type ReceiverConfig = StructOf<typeof fields>;

/** The configuration key of an integration type. */
export type IntegrationKey = Exclude<keyof ReceiverConfig, 'name' | 'labels'>;

export type IntegrationConfig = ReceiverConfig[IntegrationKey][number];

/** Integration types, in the order in which Alertmanager builds them, and then our own. */
export const INTEGRATION_KEYS: readonly IntegrationKey[] = [
  'webhook_configs',
  'email_configs',
  'pagerduty_configs',
  'opsgenie_configs',
  'wechat_configs',
  'slack_configs',
  'victorops_configs',
  'pushover_configs',
  'sns_configs',
  'telegram_configs',
  'discord_configs',
  'webex_configs',
  'msteams_configs',
  'msteamsv2_configs',
  'jira_configs',
  'incidentio_configs',
  'rocketchat_configs',
  'mattermost_configs',
  'kafka_configs',
];

export const receiver = struct({
  name: 'receivers',
  fields,
  finish: (value, refuse) => {
    if (value.name === '') refuse('missing name in receiver');
    const label = value.labels.get('name');
    if (label !== undefined && label !== value.name) {
      refuse(`receiver label "name" must match receiver name "${value.name}", got "${label}"`, 'labels');
    }
    return { ...value, labels: new Map([...value.labels, ['name', value.name]]) };
  },
});

/** Returns a receiver with each of its integrations changed. The change must keep an integration's type. */
export function mapIntegrations(
  receiver: ReceiverConfig,
  change: (config: IntegrationConfig, key: IntegrationKey) => object,
): ReceiverConfig {
  const lists = INTEGRATION_KEYS.map((key) => [key, receiver[key].map((config) => change(config, key))] as const);
  return { ...receiver, ...Object.fromEntries(lists) };
}
