import type { RecordHeaders } from '@tandem/log';

import { HEADER } from './values.ts';

/** Marks an operator command in `samples`. */
export const COMMAND_KIND = 'command';

export function isCommand(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === COMMAND_KIND;
}

/** Marks settings, which take effect in `samples` and are recorded in `commands` and `clusters`. */
export const SETTINGS_KIND = 'settings';

export function isSettings(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === SETTINGS_KIND;
}

/** Marks a body in `rollups` that only rules read, because the targets and `/federate` get its series from a sender. */
export const FEDERATED_KIND = 'federated';

/** Whether a record of `rollups` holds results, which may be withheld. */
export function isFederated(headers: RecordHeaders): boolean {
  return isBody(headers) || headers[HEADER.kind] === FEDERATED_KIND;
}

/** Marks a body in `rollups` with the steps of subqueries, or results on a window that is being filled. Only rules read it. */
export const SUBQUERY_KIND = 'subquery';

export function isSubquerySteps(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === SUBQUERY_KIND;
}

/** Marks a body in `rollups` with results that will be computed again from more samples. Only alerts read it. */
export const PROVISIONAL_KIND = 'provisional';

export function isProvisional(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === PROVISIONAL_KIND;
}

/** Marks a body with the aggregates of the target that its header names. It can be in `rollups` too. */
export const AGGREGATES_KIND = 'aggregates';

export function isAggregates(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === AGGREGATES_KIND;
}

/** Marks samples in `deduped` that another record already emitted. They provide history and are not forwarded. */
export const CARRIED_KIND = 'carried';

/** Records with a remote-write body have no `kind`, unlike in-band records such as commands and settings. */
export function isBody(headers: RecordHeaders): boolean {
  return headers[HEADER.kind] === undefined;
}
