// This file holds the schemas of the integrations for push notification services. Durations are in ms.
import { textMap } from '../../go-yaml/collections.ts';
import { flag, text } from '../../go-yaml/scalars.ts';
import { always, given, struct } from '../../go-yaml/struct.ts';
import { isSet } from '../schema/secret.ts';
import { secret, strictTimeout } from '../schema/values.ts';
import { httpIntegrationFields, oneOf } from './common.ts';

export const pushover = struct({
  name: 'pushover_configs',
  fields: {
    ...httpIntegrationFields,
    user_key: given(secret),
    user_key_file: given(text),
    token: given(secret),
    token_file: given(text),
    title: given(text),
    message: given(text),
    url: given(text),
    url_title: given(text),
    device: given(text),
    sound: given(text),
    priority: given(text),
    retry: given(strictTimeout),
    expire: given(strictTimeout),
    ttl: given(strictTimeout),
    html: given(flag),
    monospace: given(flag),
  },
  defaults: {
    send_resolved: true,
    title: '{{ template "pushover.default.title" . }}',
    message: '{{ template "pushover.default.message" . }}',
    url: '{{ template "pushover.default.url" . }}',
    priority: '{{ if eq .Status "firing" }}2{{ else }}0{{ end }}',
    retry: 60_000,
    expire: 3_600_000,
  },
  finish: (value, refuse) => {
    oneOf(value, ['user_key', 'user_key_file'], refuse);
    oneOf(value, ['token', 'token_file'], refuse);
    if (value.html && value.monospace) refuse('at most one of monospace & html must be configured', 'monospace');
    return value;
  },
});

const sigv4 = struct({
  name: 'sigv4',
  fields: {
    region: given(text),
    access_key: given(text),
    secret_key: given(secret),
    profile: given(text),
    role_arn: given(text),
    external_id: given(text),
    use_fips_sts_endpoint: given(flag),
    service_name: given(text),
  },
  finish: (value, refuse) => {
    if (isSet(value.access_key) !== isSet(value.secret_key)) {
      refuse('must provide a AWS SigV4 Access key and Secret Key if credentials are specified in the SigV4 config');
    }
    if (value.external_id !== '' && value.role_arn === '') refuse('external_id can only be used with role_arn');
    return value;
  },
});

export const sns = struct({
  name: 'sns_configs',
  fields: {
    ...httpIntegrationFields,
    api_url: given(text),
    sigv4: always(sigv4),
    topic_arn: given(text),
    phone_number: given(text),
    target_arn: given(text),
    subject: given(text),
    message: given(text),
    attributes: given(textMap),
    use_aws_http_client: given(flag),
  },
  defaults: {
    send_resolved: true,
    subject: '{{ template "sns.default.subject" . }}',
    message: '{{ template "sns.default.message" . }}',
  },
  finish: (value, refuse) => {
    // Like Alertmanager, this rejects zero or two targets but accepts all three.
    const targets = [value.target_arn, value.topic_arn, value.phone_number];
    if (targets.filter((target) => target === '').length % 2 === 1) {
      refuse('must provide either a Target ARN, Topic ARN, or Phone Number for SNS config');
    }
    return value;
  },
});
