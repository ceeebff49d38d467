// This file holds the schemas of the integrations for paging services and issue trackers. Durations are in ms.
import { templateProblem } from '@tandem/go/template/syntax';
import {
  always,
  anyValue,
  type AnyValue,
  count,
  flag,
  list,
  mapOf,
  omitEmpty,
  optional,
  type Refuse,
  struct,
  type StructOf,
  text,
  textMap,
  texts,
  type Type,
} from '@tandem/go/yaml';

import { atMostOne, countSet, oneOf } from '../schema/secret.ts';
import { duration, secret, timeout, url } from '../schema/values.ts';
import { httpIntegration } from './common.ts';

export const incidentio = struct({
  name: 'incidentio_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    url: always(url),
    url_file: always(text),
    alert_source_token: omitEmpty(secret),
    alert_source_token_file: omitEmpty(text),
    max_alerts: always(count),
    timeout: always(timeout),
    metadata: omitEmpty(textMap),
  },
  check: (value, refuse) => {
    oneOf(value, 'url', refuse);
    atMostOne(value, 'alert_source_token', refuse);
    const tokens = countSet(value.alert_source_token, value.alert_source_token_file);
    const http = value.http_config;
    if (http?.authorization !== undefined && tokens > 0) {
      refuse(
        'cannot specify alert_source_token or alert_source_token_file when using http_config.authorization',
        'http_config',
      );
    }
    if (http !== undefined && http.authorization === undefined && tokens === 0) {
      refuse(
        'at least one of alert_source_token, alert_source_token_file or http_config.authorization must be configured',
      );
    }
  },
});

const JIRA_API_TYPES: ReadonlySet<string> = new Set(['auto', 'cloud', 'datacenter']);

const fieldStruct = struct({
  name: 'a string or a Jira field',
  fields: { template: omitEmpty(text), enable_update: omitEmpty(optional(flag)) },
});

type JiraField = StructOf<(typeof fieldStruct)['fields']>;

/** Accepts a template string, or a mapping that also says whether to rewrite the field when the issue is updated. */
const field: Type<JiraField> = {
  name: fieldStruct.name,
  zero: () => fieldStruct.zero(),
  isZero: (value) => fieldStruct.isZero(value),
  decode: (node, decoding, current) =>
    node.kind === 'scalar' ? { ...current, template: node.text } : fieldStruct.decode(node, decoding, current),
  encode: (value) => fieldStruct.encode(value),
};

export const jira = struct({
  name: 'jira_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    api_url: omitEmpty(url),
    api_type: omitEmpty(text, 'auto'),
    project: omitEmpty(text),
    summary: omitEmpty(field, { template: '{{ template "jira.default.summary" . }}', enable_update: undefined }),
    description: omitEmpty(field, {
      template: '{{ template "jira.default.description" . }}',
      enable_update: undefined,
    }),
    labels: omitEmpty(texts),
    priority: omitEmpty(text, '{{ template "jira.default.priority" . }}'),
    issue_type: omitEmpty(text),
    reopen_transition: omitEmpty(text),
    resolve_transition: omitEmpty(text),
    wont_fix_resolution: omitEmpty(text),
    reopen_duration: omitEmpty(duration),
    fields: omitEmpty(mapOf(anyValue)),
  },
  check: (value, refuse) => {
    if (value.project === '') refuse('missing project in jira_config');
    if (value.issue_type === '') refuse('missing issue_type in jira_config');
    if (!JIRA_API_TYPES.has(value.api_type)) {
      refuse('unknown api_type on jira_config, must be auto, cloud or datacenter', 'api_type');
    }
  },
});

const RESPONDER_TYPES = '^(team|teams|user|escalation|schedule)$';

const responderFields = {
  id: omitEmpty(text),
  name: omitEmpty(text),
  username: omitEmpty(text),
  type: omitEmpty(text),
};

const responder = struct({ name: 'responders', fields: responderFields });

export const opsgenie = struct({
  name: 'opsgenie_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    api_key: omitEmpty(secret),
    api_key_file: omitEmpty(text),
    api_url: omitEmpty(url),
    message: omitEmpty(text, '{{ template "opsgenie.default.message" . }}'),
    description: omitEmpty(text, '{{ template "opsgenie.default.description" . }}'),
    source: omitEmpty(text, '{{ template "opsgenie.default.source" . }}'),
    details: omitEmpty(textMap),
    entity: omitEmpty(text),
    responders: omitEmpty(list(responder)),
    actions: omitEmpty(text),
    tags: omitEmpty(text),
    note: omitEmpty(text),
    priority: omitEmpty(text),
    update_alerts: omitEmpty(flag),
  },
  check: (value, refuse) => {
    atMostOne(value, 'api_key', refuse);
    for (const entry of value.responders) checkResponder(entry, refuse);
  },
});

function checkResponder(value: StructOf<typeof responderFields>, refuse: Refuse): void {
  const { id, name, username, type } = value;
  const shown = `opsGenieConfig responder {${id} ${name} ${username} ${type}}`;
  if (id === '' && name === '' && username === '') {
    refuse(`${shown} has to have at least one of id, username or name specified`, 'responders');
  }
  if (type.includes('{{')) {
    const problem = templateProblem(type, new Set());
    if (problem !== undefined) refuse(`${shown} type contains invalid template syntax: ${problem}`, 'responders');
  } else if (!new RegExp(RESPONDER_TYPES).test(type.toLowerCase())) {
    const lower = `opsGenieConfig responder {${id} ${name} ${username} ${type.toLowerCase()}}`;
    refuse(`${lower} type does not match valid options ${RESPONDER_TYPES}`, 'responders');
  }
}

const PAGERDUTY_DEFAULT_DETAILS: ReadonlyMap<string, AnyValue> = new Map([
  ['firing', '{{ .Alerts.Firing | toJson }}'],
  ['resolved', '{{ .Alerts.Resolved | toJson }}'],
  ['num_firing', '{{ .Alerts.Firing | len }}'],
  ['num_resolved', '{{ .Alerts.Resolved | len }}'],
]);

const image = struct({ name: 'images', fields: { src: omitEmpty(text), alt: omitEmpty(text), href: omitEmpty(text) } });
const link = struct({ name: 'links', fields: { href: omitEmpty(text), text: omitEmpty(text) } });

export const pagerduty = struct({
  name: 'pagerduty_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    service_key: omitEmpty(secret),
    service_key_file: omitEmpty(text),
    routing_key: omitEmpty(secret),
    routing_key_file: omitEmpty(text),
    url: omitEmpty(url),
    client: omitEmpty(text, '{{ template "pagerduty.default.client" . }}'),
    client_url: omitEmpty(text, '{{ template "pagerduty.default.clientURL" . }}'),
    description: omitEmpty(text, '{{ template "pagerduty.default.description" .}}'),
    details: omitEmpty(mapOf(anyValue)),
    images: omitEmpty(list(image)),
    links: omitEmpty(list(link)),
    source: omitEmpty(text),
    severity: omitEmpty(text),
    class: omitEmpty(text),
    component: omitEmpty(text),
    group: omitEmpty(text),
    timeout: always(timeout),
  },
  finish: (value, refuse) => {
    const { routing_key: routing, service_key: service } = value;
    if (countSet(routing, service, value.routing_key_file, value.service_key_file) === 0) {
      refuse('missing service or routing key in PagerDuty config');
    }
    atMostOne(value, 'routing_key', refuse);
    atMostOne(value, 'service_key', refuse);
    const source = value.source === '' ? value.client : value.source;
    return { ...value, source, details: new Map([...PAGERDUTY_DEFAULT_DETAILS, ...value.details]) };
  },
});

/** Fields that are always sent. */
const VICTOROPS_RESERVED_FIELDS = [
  'routing_key',
  'message_type',
  'state_message',
  'entity_display_name',
  'monitoring_tool',
  'entity_id',
  'entity_state',
];

export const victorops = struct({
  name: 'victorops_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    api_key: omitEmpty(secret),
    api_key_file: omitEmpty(text),
    api_url: always(url),
    routing_key: always(text),
    message_type: always(text, 'CRITICAL'),
    state_message: always(text, '{{ template "victorops.default.state_message" . }}'),
    entity_display_name: always(text, '{{ template "victorops.default.entity_display_name" . }}'),
    monitoring_tool: always(text, '{{ template "victorops.default.monitoring_tool" . }}'),
    custom_fields: omitEmpty(textMap),
  },
  check: (value, refuse) => {
    if (value.routing_key === '') refuse('missing Routing key in VictorOps config');
    atMostOne(value, 'api_key', refuse);
    for (const name of VICTOROPS_RESERVED_FIELDS.filter((reserved) => value.custom_fields.has(reserved))) {
      refuse(
        `victorOps config contains custom field ${name} which cannot be used as it conflicts with the fixed/static fields`,
        'custom_fields',
      );
    }
  },
});
