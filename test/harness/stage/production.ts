// The production configurations that the package ships.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';
import { parse, parseDocument } from 'yaml';

export type LogName = 'embedded' | 'kafka';

export const PRODUCTION = join(ROOT, 'deploy/production');

/** These hold addresses, paths and credentials, which each run has of its own. */
const OF_THE_SITE = ['web', 'storage.path', 'stream.kafka', 'lease', 'forward.targets'];

export function productionFile(log: LogName, name: 'tandem.yaml' | 'values.yaml'): string {
  return readFileSync(join(PRODUCTION, log, name), 'utf8');
}

/** Turns on the rules and notifications of a production file, as its last comment says. */
export function withRulesAndAlerts(text: string): string {
  return text.replaceAll(/^#(?=\w| {2})/gmu, '');
}

/** Returns the settings of a production `tandem.yaml` that are the same everywhere. */
export function productionChoices(log: LogName): Record<string, unknown> {
  const document = parseDocument(productionFile(log, 'tandem.yaml'));
  for (const key of OF_THE_SITE) document.deleteIn(key.split('.'));
  return document.toJS() as Record<string, unknown>;
}

/** Adds the production choices for its log to the text of a `tandem.yaml`. What that sets itself stays. */
export function inProduction(config: string): string {
  const own = parse(config) as { stream?: { driver?: LogName } };
  return JSON.stringify(overridden(productionChoices(own.stream?.driver ?? 'embedded'), own));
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
