// Remote write 1.0 declares types in requests of their own. A record lists the counters among its metrics instead, as
// the hashes of their names, so that its reader needs no other record.
import { type Failure, throwIfNoMemory } from '../problem.ts';
import { METRIC_TYPE } from '../protobuf/tags.ts';
import { walkOver } from '../wire/walker.ts';
import { encode } from './encode.ts';
import { type Family, readFamilies } from './families.ts';
import { nameRuns } from './target-runs.ts';

/** Hashes of metric names. */
export interface DeclaredTypes {
  readonly ok: true;
  /** The counters, apart from those that end in `_total`. */
  readonly counters: readonly number[];
  readonly gauges: readonly number[];
}

const RADIX = 36;

/** Reads the metadata of an uncompressed 1.0 request. */
export function declaredTypes(data: Uint8Array): DeclaredTypes | Failure {
  const read = walkOver('v1', data, { clusterLabel: null, replicaLabel: null }, (walker) => {
    while (walker.next());
    return { ok: true, families: readFamilies(walker) } as const;
  });
  if (!read.ok) return read;
  const counters = hashNames(
    read.families,
    ({ type, name }) => type === METRIC_TYPE.counter && !name.endsWith('_total'),
  );
  if (!counters.ok) return counters;
  const gauges = hashNames(read.families, ({ type }) => type === METRIC_TYPE.gauge);
  return gauges.ok ? { ok: true, counters: counters.keys, gauges: gauges.keys } : gauges;
}

function hashNames(families: readonly Family[], isWanted: (family: Family) => boolean): ReturnType<typeof nameRuns> {
  const samples = [{ timestampMs: 0, value: 0 }];
  const series = families
    .filter(isWanted)
    .map(({ name }) => ({ labels: [{ name: '__name__', value: name }], samples }));
  return nameRuns('v1', encode('v1', series));
}

/** Writes hashes of names as the text of a header. */
export function formatCounters(names: readonly number[]): string {
  return names.map((name) => name.toString(RADIX)).join(',');
}

/** Tells for each sample of an uncompressed 1.0 request whether a header lists its name. A damaged body has none. */
export function listedCounters(data: Uint8Array, header: string): readonly boolean[] {
  const names = new Set(header.split(',').map((word) => Number.parseInt(word, RADIX)));
  const runs = nameRuns('v1', data);
  if (!runs.ok) throwIfNoMemory(runs.problem);
  return runs.ok ? runs.keys.flatMap((key, at) => new Array<boolean>(runs.counts[at] ?? 0).fill(names.has(key))) : [];
}
