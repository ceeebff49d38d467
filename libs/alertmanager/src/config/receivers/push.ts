// This file holds the schemas of the integrations for push notification services. Durations are in ms.
import { always, flag, omitEmpty, type Refuse, struct, text, textMap } from '@tandem/go/yaml';

import { isSet, oneOf } from '../schema/secret.ts';
import { secret, strictTimeout } from '../schema/values.ts';
import { httpIntegration } from './common.ts';

export const pushover = struct({
  name: 'pushover_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    user_key: omitEmpty(secret),
    user_key_file: omitEmpty(text),
    token: omitEmpty(secret),
    token_file: omitEmpty(text),
    title: omitEmpty(text, '{{ template "pushover.default.title" . }}'),
    message: omitEmpty(text, '{{ template "pushover.default.message" . }}'),
    url: omitEmpty(text, '{{ template "pushover.default.url" . }}'),
    url_title: omitEmpty(text),
    device: omitEmpty(text),
    sound: omitEmpty(text),
    priority: omitEmpty(text, '{{ if eq .Status "firing" }}2{{ else }}0{{ end }}'),
    retry: omitEmpty(strictTimeout, 60_000),
    expire: omitEmpty(strictTimeout, 3_600_000),
    ttl: omitEmpty(strictTimeout),
    html: omitEmpty(flag),
    monospace: omitEmpty(flag),
  },
  check: (value, refuse) => {
    oneOf(value, 'user_key', refuse);
    oneOf(value, 'token', refuse);
    if (value.html && value.monospace) refuse('at most one of monospace & html must be configured', 'monospace');
  },
});

const sigv4 = struct({
  name: 'sigv4',
  fields: {
    region: omitEmpty(text),
    access_key: omitEmpty(text),
    secret_key: omitEmpty(secret),
    profile: omitEmpty(text),
    role_arn: omitEmpty(text),
    external_id: omitEmpty(text),
    session_name: omitEmpty(text),
    tags: omitEmpty(textMap),
    use_fips_sts_endpoint: omitEmpty(flag),
    service_name: omitEmpty(text),
  },
  check: (value, refuse) => {
    if (isSet(value.access_key) !== isSet(value.secret_key)) {
      refuse('must provide a AWS SigV4 Access key and Secret Key if credentials are specified in the SigV4 config');
    }
    if (value.external_id !== '' && value.role_arn === '') refuse('external_id can only be used with role_arn');
    checkRoleSession(value.role_arn, value.session_name, value.tags, refuse);
  },
});

const SESSION_NAME = /^[\w+=,.@-]{2,64}$/;

function checkRoleSession(role: string, name: string, tags: ReadonlyMap<string, string>, refuse: Refuse): void {
  if (name !== '' && role === '') refuse('session_name can only be used with role_arn', 'session_name');
  if (name !== '' && !SESSION_NAME.test(name)) refuse(`session_name must match ${SESSION_NAME.source}`, 'session_name');
  if (tags.size > 0 && role === '') refuse('tags can only be used with role_arn', 'tags');
  for (const [key, value] of tags) {
    if (key === '') refuse('tag key must not be empty', 'tags');
    if (key.length > 128) refuse(`tag key "${key}" exceeds maximum length of 128`, 'tags');
    if (value.length > 256) refuse(`tag value for key "${key}" exceeds maximum length of 256`, 'tags');
  }
}

export const sns = struct({
  name: 'sns_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    api_url: omitEmpty(text),
    sigv4: always(sigv4),
    topic_arn: omitEmpty(text),
    phone_number: omitEmpty(text),
    target_arn: omitEmpty(text),
    subject: omitEmpty(text, '{{ template "sns.default.subject" . }}'),
    message: omitEmpty(text, '{{ template "sns.default.message" . }}'),
    attributes: omitEmpty(textMap),
    use_aws_http_client: omitEmpty(flag),
  },
  check: (value, refuse) => {
    // Like Alertmanager, this rejects zero or two targets but accepts all three.
    const targets = [value.target_arn, value.topic_arn, value.phone_number];
    if (targets.filter((target) => target === '').length % 2 === 1) {
      refuse('must provide either a Target ARN, Topic ARN, or Phone Number for SNS config');
    }
  },
});
