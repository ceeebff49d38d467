import type { TemplateFile } from '@tandem/go/template';

import { EMAIL_HTML } from './email-html.ts';

type State = 'Firing' | 'Resolved';

const call = (name: string, argument = '.'): string => `{{ template "${name}" ${argument} }}`;

const SUBJECT = call('__subject');
const SENDER = call('__alertmanager');
const LINK = call('__alertmanagerURL');
const COLOR = '{{ if ne .Status "firing" }}good{{ else }}danger{{ end }}';
const ANNOTATIONS = '{{ join " " .CommonAnnotations.Values }}';

function pairs(field: 'Labels' | 'Annotations', indent: string): string {
  return `${field}:\n{{ range .${field}.SortedPairs }}${indent}- {{ .Name }} = {{ .Value }}\n{{ end }}`;
}

function alertList(indent: string, gap: string): string {
  const parts = [pairs('Labels', indent), pairs('Annotations', indent), 'Source: {{ .GeneratorURL }}\n'];
  return `{{ range . }}${gap}${parts.join(gap)}{{ end }}${gap}`;
}

/** A section for the firing alerts and one for the resolved ones. Each is left out if it has no alerts. */
function sections(body: (state: State) => string): string {
  const section = (state: State): string => `{{ with .Alerts.${state} }}${body(state)}{{ end }}`;
  return `\n${section('Firing')}\n${section('Resolved')}`;
}

const COMPACT = sections((state) => `Alerts ${state}:\n${call('__text_alert_list')}`);
const SPACED = sections((state) => `\nAlerts ${state}:\n${call('__text_alert_list')}\n`) + '\n';
const MARKDOWN = sections((state) => `\n# Alerts ${state}:\n${call('__text_alert_list_markdown')}\n`) + '\n';

/** Unless `$priority` is set already, sets it by the highest severity among the alerts in one state. */
function priorityOf(state: State): string {
  const rules = Object.entries({ critical: 'High', warning: 'Medium', info: 'Low' }).map(
    ([severity, priority]) =>
      `{{ range .Alerts.${state} }}{{ if eq .Labels.severity "${severity}" }}` +
      `{{ $priority = or $priority "${priority}" }}{{ end }}{{ end }}`,
  );
  return rules.join('');
}

/** Users call and redefine these too, so the receivers' templates must go through them. */
const SHARED = {
  __alertmanager: 'Alertmanager',
  __alertmanagerURL: '{{ .ExternalURL }}/#/alerts?receiver={{ .Receiver | urlquery }}',
  __subject:
    '[{{ toUpper .Status }}{{ if eq .Status "firing" }}:{{ len .Alerts.Firing }}{{ end }}] ' +
    '{{ join " " .GroupLabels.Values }} ' +
    '{{ if lt (len .GroupLabels) (len .CommonLabels) }}' +
    '({{ join " " (.CommonLabels.Remove .GroupLabels.Names).Values }}){{ end }}',
  __description: '',
  __text_alert_list: alertList(' ', ''),
  __text_alert_list_markdown: alertList('  ', '\n'),
};

function attachment(type: string): Record<string, string> {
  const fallback = `${call(`${type}.default.title`)} | ${call(`${type}.default.titlelink`)}`;
  return { title: SUBJECT, titlelink: LINK, username: SENDER, color: COLOR, fallback };
}

/** Each entry becomes the template `<type>.default.<field>`. */
const BY_RECEIVER: Record<string, Record<string, string>> = {
  discord: { title: SUBJECT, message: SPACED, content: '' },
  email: { subject: SUBJECT, html: EMAIL_HTML },
  jira: {
    summary: SUBJECT,
    description: MARKDOWN,
    priority: `{{ $priority := "" }}${priorityOf('Firing')}${priorityOf('Resolved')}{{ $priority }}`,
  },
  mattermost: { ...attachment('mattermost'), text: MARKDOWN },
  msteams: { title: SUBJECT, summary: SUBJECT, text: MARKDOWN },
  msteamsv2: { title: SUBJECT, text: MARKDOWN },
  opsgenie: { message: SUBJECT, description: ANNOTATIONS + COMPACT, source: LINK },
  pagerduty: { description: SUBJECT, client: SENDER, clientURL: LINK, instances: call('__text_alert_list') },
  pushover: { title: SUBJECT, message: ANNOTATIONS + SPACED, url: LINK },
  rocketchat: { title: SUBJECT, titlelink: LINK, alias: SENDER, text: '', emoji: '', iconurl: '' },
  slack: { ...attachment('slack'), text: '', pretext: '', footer: '', callbackid: '', iconemoji: '', iconurl: '' },
  sns: { subject: SUBJECT, message: ANNOTATIONS + SPACED },
  telegram: { message: SPACED },
  victorops: { entity_display_name: SUBJECT, state_message: ANNOTATIONS + COMPACT, monitoring_tool: SENDER },
  webex: { message: ANNOTATIONS + SPACED },
  wechat: {
    message: `${SUBJECT}\n${ANNOTATIONS}${COMPACT}\nAlertmanagerUrl:\n${LINK}`,
    to_user: '',
    to_party: '',
    to_tag: '',
    agent_id: '',
  },
};

function define(prefix: string, bodies: Record<string, string>): string[] {
  return Object.entries(bodies).map(([name, body]) => `{{ define "${prefix}${name}" }}${body}{{ end }}`);
}

/** The built-in templates. Their names and their output are Alertmanager's, except for the markup of the email. */
export const DEFAULT_TEMPLATES: string = [
  ...define('', SHARED),
  ...Object.entries(BY_RECEIVER).flatMap(([type, fields]) => define(`${type}.default.`, fields)),
].join('\n');

export const DEFAULT_FILE: TemplateFile = { name: 'default.tmpl', text: DEFAULT_TEMPLATES };
