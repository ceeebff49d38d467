import { printable } from '@tandem/admin/text/words';

import type { SampleNotification } from '../../check/sample-notifications.ts';

/** Lists each notification's non-empty fields by path, with multi-line text as an indented block. */
export function sampleReport(notifications: readonly SampleNotification[]): string {
  return notifications
    .map(({ receiver, integration, status, message }) =>
      [`receiver "${printable(receiver)}", ${integration}, ${status}`, ...fieldLines('', message)].join('\n'),
    )
    .join('\n\n');
}

function fieldLines(path: string, value: unknown): readonly string[] {
  if (value === '' || value === null) return [];
  if (Array.isArray(value)) return value.flatMap((item, index) => fieldLines(`${path}[${index}]`, item));
  if (typeof value === 'object') {
    return Object.entries(value).flatMap(([key, member]) => fieldLines(path === '' ? key : `${path}.${key}`, member));
  }
  const name = `  ${printable(path || 'body')}:`;
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  if (!text.includes('\n')) return [`${name} ${printable(text)}`];
  return [
    name,
    ...text
      .trimEnd()
      .split(/\r?\n/u)
      .map((line) => line && `    ${printable(line)}`),
  ];
}
