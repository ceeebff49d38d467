import { createMatcher, type Matcher, type MatchType, type Silence } from '@tandem/alertmanager';
import type { LogRecord } from '@tandem/log';
import { silenceRecord } from '@tandem/records';

import { ClusterKeys, type EncodedRecord } from '../log/keys.ts';

type DecodedSilence =
  | { readonly kind: 'silence'; readonly silence: Silence }
  | { readonly kind: 'forgotten'; readonly id: string }
  | { readonly kind: 'unreadable'; readonly problem: string };

const MATCH_TYPES: Readonly<Record<string, MatchType>> = { '=': '=', '!=': '!=', '=~': '=~', '!~': '!~' };

/** Encodes and decodes one cluster's records in the `silences` topic. */
export class SilenceCodec {
  readonly #keys: ClusterKeys;

  constructor(cluster: string) {
    this.#keys = new ClusterKeys(cluster);
  }

  key(id: string): Uint8Array {
    return this.#keys.encode(id);
  }

  silence(silence: Silence): EncodedRecord {
    const encoded = silenceRecord.encode({
      ...silence,
      matcherSets: silence.matcherSets.map((set) => set.map(({ type, name, value }) => ({ type, name, value }))),
      annotations: Object.fromEntries(silence.annotations),
    });
    return { key: this.key(silence.id), ...encoded };
  }

  tombstone(id: string): EncodedRecord {
    return { key: this.key(id), value: null };
  }

  /** Returns `undefined` for a record of another cluster. */
  decode(record: LogRecord): DecodedSilence | undefined {
    const key = this.#keys.decode(record.key);
    if (key === undefined) return undefined;
    if (record.value === null) return { kind: 'forgotten', id: key };
    const decoded = silenceRecord.decode(record);
    if (!decoded.ok) return { kind: 'unreadable', problem: decoded.problem };
    const { matcherSets, annotations, ...rest } = decoded.value;
    const sets: (readonly Matcher[])[] = [];
    for (const written of matcherSets) {
      const set = readSet(written);
      if (typeof set === 'string') return { kind: 'unreadable', problem: `cannot read Silence: ${set}` };
      sets.push(set);
    }
    return {
      kind: 'silence',
      silence: { ...rest, matcherSets: sets, annotations: new Map(Object.entries(annotations)) },
    };
  }
}

/** Returns the compiled matchers or an error message. */
function readSet(
  written: readonly { readonly type: string; readonly name: string; readonly value: string }[],
): readonly Matcher[] | string {
  const matchers: Matcher[] = [];
  for (const { type, name, value } of written) {
    const matchType = MATCH_TYPES[type];
    if (matchType === undefined) return `it has the operator "${type}"`;
    const matcher = createMatcher(matchType, name, value);
    if (!matcher.ok) return matcher.error;
    matchers.push(matcher.value);
  }
  return matchers;
}
