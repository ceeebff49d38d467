// The header `waits` says by group id why lanes are behind. Sources set it on partials, and a primary on its
// checkpoint.
import type { RecordHeaders } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { z } from 'zod';

import { type Wait, WAIT_REASONS } from '../schedule/waits.ts';

/** A checkpoint must fit into the log, so the groups beyond this length are left out. */
const MAX_HEADER_LENGTH = 65_536;

const WAITS = z.record(z.string(), z.array(z.tuple([z.string(), z.enum(WAIT_REASONS), z.string()])));

export function waitsHeaderOf(byGroup: Iterable<readonly [string, readonly Wait[]]>): RecordHeaders {
  let length = 0;
  const entries = [...byGroup]
    .filter(([, waits]) => waits.length > 0)
    .map(([id, waits]) => [id, waits.map(({ lane, reason, cluster }) => [lane, reason, cluster])] as const)
    .filter((entry) => (length += JSON.stringify(entry).length) <= MAX_HEADER_LENGTH);
  return entries.length === 0 ? {} : { [HEADER.waits]: JSON.stringify(Object.fromEntries(entries)) };
}

/** A reason that a later version has added hides all of them. */
export function waitsIn(headers: RecordHeaders): ReadonlyMap<string, readonly Wait[]> {
  const text = headers[HEADER.waits];
  const byGroup = text === undefined ? undefined : WAITS.safeParse(JSON.parse(text)).data;
  return new Map(
    Object.entries(byGroup ?? {}).map(([id, waits]) => [
      id,
      waits.map(([lane, reason, cluster]) => ({ lane, reason, cluster })),
    ]),
  );
}
