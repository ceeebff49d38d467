import { TemplateError } from '@tandem/alertmanager/templates';

import { describeCause } from './send-error.ts';

/** People read these settings first, and services refuse some of them if they are empty. */
const MAIN_TEXT = /(?:^|\.)(?:description|summary|title|subject|(?:state_)?message|text|html|source)(?:\.template)?$/iu;
/** Its own characters are no markup in any chat. */
const PLAIN_TEXT = '{{ .Status | toUpper }}{{ range .CommonLabels.SortedPairs }} {{ .Value }}{{ end }}';
/** These are the settings' defaults. */
const URGENCIES: ReadonlyMap<string, string> = new Map([
  ['pagerduty.severity', 'error'],
  ['pushover.priority', '{{ if eq .Status "firing" }}2{{ else }}0{{ end }}'],
]);

/** An error in an inline template is placed by its setting, as in `fields[0].title:1:4`. */
export function describeFailure(error: unknown, config: object): string {
  if (!(error instanceof TemplateError)) return describeCause(error);
  const [setting = error.file] = settingsWith((source) => error.isIn(source), config, '');
  return `${setting}:${error.line}:${error.column}: ${error.reason}`;
}

/** Returns the template for a field whose own has failed without printing anything. Most fields can stay empty. */
export function standInFor(source: string, type: string, config: object): string {
  const settings = settingsWith((each) => each === source, config, '');
  if (settings.some((setting) => MAIN_TEXT.test(setting))) return PLAIN_TEXT;
  return settings.flatMap((setting) => URGENCIES.get(`${type}.${setting}`) ?? [])[0] ?? '';
}

function settingsWith(isMeant: (source: string) => boolean, value: unknown, path: string): readonly string[] {
  if (typeof value === 'string') return isMeant(value) ? [path] : [];
  if (typeof value !== 'object' || value === null) return [];
  if (Array.isArray(value)) return value.flatMap((item, index) => settingsWith(isMeant, item, `${path}[${index}]`));
  const members: [string, unknown][] =
    value instanceof Map ? [...(value as Map<string, unknown>)] : Object.entries(value);
  return members.flatMap(([key, member]) => settingsWith(isMeant, member, path === '' ? key : `${path}.${key}`));
}
