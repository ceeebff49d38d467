// The production configurations that the package ships.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';

export type LogName = 'embedded' | 'kafka';

export const PRODUCTION = join(ROOT, 'deploy/production');

export function productionFile(log: LogName, name: 'tandem.yaml' | 'values.yaml'): string {
  return readFileSync(join(PRODUCTION, log, name), 'utf8');
}

/** Turns on the rules and notifications of a production file, as its last comment says. */
export function withRulesAndAlerts(text: string): string {
  return text.replaceAll(/^#(?=\w| {2})/gmu, '');
}

/** Maps merge and everything else replaces, as in Helm's values. */
export function overridden(base: object, changes: object): object {
  const result: Record<string, unknown> = { ...base };
  for (const [key, value] of Object.entries(changes)) {
    const before = result[key];
    result[key] = isMap(before) && isMap(value) ? overridden(before, value) : value;
  }
  return result;
}

function isMap(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
