import type { Failure } from '../problem.ts';
import type { Protocol } from '../protocol.ts';
import { walkOver } from '../wire/walker.ts';

/**
 * Says which target each sample of a body belongs to: the first `counts[0]` samples to `keys[0]`, and so on.
 *
 * A target is what a sender writes in one go:
 *
 * - the series with one `job`, `instance` and `metrics_path`. Their `up` forms a separate target, and their `scrape_*`
 *   series form a third. Prometheus writes these even when a scrape fails, so they must not count as its data.
 * - the result of a rule: all series of one name, if that has a colon or the series lack `job` or `instance`. `ALERTS`
 *   and `ALERTS_FOR_STATE` are one result.
 */
export interface TargetRuns {
  /** Hashes of 48 bits, which are the same for every replica and in both protocols. */
  readonly keys: readonly number[];
  readonly counts: readonly number[];
}

/** Checks whether a key is that of an `up` series. It must match `target-runs.as`. */
export function isUpKey(key: number): boolean {
  return key % 4 === 1;
}

type RunsResult = ({ readonly ok: true } & TargetRuns) | Failure;

/** What a run counts. The numbers must match `target-runs.as`. */
const MODES = { samplesOfTarget: 0, seriesOfTarget: 1, samplesOfName: 2 } as const;

/** Lists the runs of an uncompressed request. */
export function targetRuns(protocol: Protocol, data: Uint8Array, replicaLabel: string | null): RunsResult {
  return listRuns(protocol, data, replicaLabel, MODES.samplesOfTarget);
}

/** Counts series in place of samples, also those that have only exemplars. */
export function targetRunsOfSeries(protocol: Protocol, data: Uint8Array, replicaLabel: string | null): RunsResult {
  return listRuns(protocol, data, replicaLabel, MODES.seriesOfTarget);
}

/** Lists the runs of samples with one metric name. The keys are hashes of the names. */
export function nameRuns(protocol: Protocol, data: Uint8Array): RunsResult {
  return listRuns(protocol, data, null, MODES.samplesOfName);
}

function listRuns(protocol: Protocol, data: Uint8Array, replicaLabel: string | null, mode: number): RunsResult {
  return walkOver(protocol, data, { clusterLabel: null, replicaLabel }, (walker) => {
    const keys: number[] = [];
    const counts: number[] = [];
    const from = walker.field('listAt') / 8;
    for (let listed = walker.walk.nextRuns(mode); listed > 0; listed = walker.walk.nextRuns(mode)) {
      const { doubles } = walker.instance;
      for (let at = from; at < from + 2 * listed; at += 2) {
        const key = doubles[at] ?? 0;
        const before = key === keys.at(-1) ? (counts.pop() ?? 0) : 0;
        if (before === 0) keys.push(key);
        counts.push(before + (doubles[at + 1] ?? 0));
      }
    }
    return { ok: true, keys, counts };
  });
}

/** A header has at most this many runs. Whoever needs more reads the body. */
const MAX_WRITTEN_RUNS = 256;
const RADIX = 36;

/** Writes runs as the text of a header, unless they are too many. */
export function formatRuns({ keys, counts }: TargetRuns): string | undefined {
  if (keys.length === 0 || keys.length > MAX_WRITTEN_RUNS) return undefined;
  return keys.map((key, at) => `${key.toString(RADIX)},${(counts[at] ?? 0).toString(RADIX)}`).join(',');
}

/** Reads the text of a header. Returns `undefined` unless it accounts for exactly the body's samples. */
export function parseRuns(text: string, samples: number): TargetRuns | undefined {
  const words = text.split(',');
  const keys: number[] = [];
  const counts: number[] = [];
  let left = samples;
  for (let at = 0; at < words.length; at += 2) {
    const key = Number.parseInt(words[at] ?? '', RADIX);
    const count = Number.parseInt(words[at + 1] ?? '', RADIX);
    if (!(key >= 0 && count > 0)) return undefined;
    keys.push(key);
    counts.push(count);
    left -= count;
  }
  return left === 0 ? { keys, counts } : undefined;
}
