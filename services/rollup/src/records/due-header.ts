// Partials and snapshots say when their evaluation became due (SPEC.md, "Sending alerts"). Times are Unix ms.
import type { RecordHeaders } from '@tandem/log';
import { HEADER } from '@tandem/records';

export function dueHeaderOf(dueAtMs: number | undefined): RecordHeaders {
  return dueAtMs === undefined ? {} : { [HEADER.due]: String(Math.floor(dueAtMs)) };
}

export function dueOf(headers: RecordHeaders): number | undefined {
  return Number(headers[HEADER.due]) || undefined;
}
