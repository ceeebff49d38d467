// The log keeps what the last changes have replaced, for an instance that starts while the others still switch.
import { gunzipSync, gzipSync } from 'node:zlib';

import type { LogRecord, OutgoingRecord } from '@tandem/log';
import type { RuleSet } from '@tandem/records';
import { z } from 'zod';

import { STORED_NAMES } from '../config/names-schema.ts';
import { inOrder } from './rule-set.ts';
import type { Superseded } from './superseded.ts';

/** No set has such a name. */
export const EARLIER_KEY_PREFIX = 'earlier_sets//';

/** The keeper writes at most one change a second, and the groups of a change wait ten seconds before they begin. */
const KEYS = Array.from({ length: 16 }, (_, slot) => `${EARLIER_KEY_PREFIX}${slot}`);
const MAX_PACKED_BYTES = 1_000_000;
const MAX_UNPACKED_BYTES = 256 * 1024 * 1024;

const SET = z.object({
  name: z.string(),
  origin: z.string(),
  tenant: z.string().nullable(),
  isPerCluster: z.boolean(),
  text: z.string().nullable(),
  problem: z.string().nullable(),
  storedNames: STORED_NAMES.default({}),
});

/** The sets that a change has replaced, by name. One that it has added is null. */
const REPLACED = z.array(z.tuple([z.string(), SET.nullable()]));

/** The records with what the last changes have replaced. Each new one takes the key of the oldest. */
export class EarlierSets {
  /** In the order of the log. */
  readonly #byKey = new Map<string, Pick<LogRecord, 'offset' | 'value'>>();

  take(key: string, { offset, value }: LogRecord): void {
    this.#byKey.delete(key);
    this.#byKey.set(key, { offset, value: value && Uint8Array.from(value) });
  }

  /** Returns the record for the transaction that replaces some sets, unless they are too large for one. */
  recordsOf(topic: string, replaced: ReadonlyMap<string, RuleSet | undefined>): readonly OutgoingRecord[] {
    const [oldest] = this.#byKey.keys();
    const key = new TextEncoder().encode(KEYS.find((each) => !this.#byKey.has(each)) ?? oldest);
    const value = gzipSync(JSON.stringify([...replaced]));
    return value.length > MAX_PACKED_BYTES ? [] : [{ topic, partition: 0, key, value }];
  }

  /** Returns all sets as they were before each of the changes, oldest first. */
  before(present: ReadonlyMap<string, RuleSet>): readonly Superseded<readonly RuleSet[]>[] {
    const byName = new Map(present);
    const states: Superseded<readonly RuleSet[]>[] = [];
    for (const { offset, value } of [...this.#byKey.values()].reverse()) {
      for (const [name, set] of replacedIn(value)) {
        if (set === null) byName.delete(name);
        else byName.set(name, set);
      }
      states.unshift({ value: inOrder(byName.values()), untilOffset: offset });
    }
    return states;
  }
}

function replacedIn(value: Uint8Array | null): z.infer<typeof REPLACED> {
  try {
    return value === null
      ? []
      : REPLACED.parse(JSON.parse(gunzipSync(value, { maxOutputLength: MAX_UNPACKED_BYTES }).toString()));
  } catch {
    // The instance then starts without those versions of the groups.
    return [];
  }
}
