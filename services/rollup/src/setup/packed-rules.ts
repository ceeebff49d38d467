// Instance reports carry the state of the rules compressed, because rule files are long and repetitive.
import { promisify } from 'node:util';
import { gunzipSync, gzip } from 'node:zlib';

import type { GroupReport } from '../status/rules-report.ts';

/** The more rules there are, the less often they are packed. Up to 60 are in every report. */
const PAUSE_PER_RULE_MS = 50;
export const MAX_PAUSE_MS = 30_000;
/** A report has to fit into one record. */
const MAX_PACKED_BYTES = 512 * 1024;
const MAX_UNPACKED_BYTES = 64 * 1024 * 1024;

/** Returns a function that packs the state of the rules. It returns the same buffer until that is due again. */
export function rulePacker(
  report: () => readonly GroupReport[] | Promise<readonly GroupReport[]>,
  now: () => number,
): () => Promise<Buffer> {
  let packed: Promise<Buffer> | undefined;
  let dueMs = 0;
  return async () => {
    if (packed !== undefined && now() < dueMs && dueMs - now() <= MAX_PAUSE_MS) return packed;
    const groups = await report();
    const count = groups.reduce((sum, { rules }) => sum + rules.length, 0);
    dueMs = now() + Math.min(MAX_PAUSE_MS, count * PAUSE_PER_RULE_MS);
    packed = promisify(gzip)(JSON.stringify(groups)).then((bytes) =>
      bytes.length > MAX_PACKED_BYTES ? Buffer.alloc(0) : bytes,
    );
    return packed;
  };
}

/** Returns undefined if the rules were too large to pack, or are damaged. */
export function unpackRules(packed: Uint8Array): readonly GroupReport[] | undefined {
  try {
    return JSON.parse(gunzipSync(packed, { maxOutputLength: MAX_UNPACKED_BYTES }).toString()) as GroupReport[];
  } catch {
    return undefined;
  }
}
