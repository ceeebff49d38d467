import { type Aggregated, asAggregated, cutOf, DATED_AFTER_MS, type Form, isRaw } from './form.ts';
import type { MetricScope, Version } from './version.ts';

/** A record of `deduped`. Times are Unix ms. */
export interface Arrival {
  readonly tenant: string;
  /** It is set if a pair has sent it. */
  readonly cluster: string | undefined;
  readonly appendedMs: number;
  /** The time of its newest sample. */
  readonly newestMs: number;
  /** While dedup says that its sender is behind, the time up to which that is complete. */
  readonly behindMs?: number | undefined;
  /** The time of its oldest sample, if dedup has emitted it to fill a hole. */
  readonly filledMs?: number | undefined;
}

type ScopeFinder = (version: Version) => MetricScope | undefined;

export interface FormChange {
  /** The append time from which it applies, Unix ms. */
  readonly fromMs: number;
  readonly form: Form;
}

export interface FormHistory {
  /** In the order of their announcement. */
  readonly changes: readonly FormChange[];
  /** When its record was appended, Unix ms. */
  readonly writtenMs: number;
}

/** A change applies this long after it is in the log, so that everybody who sends knows of it in time. */
export const NOTICE_MS = 15_000;
/** How long a store returns a series after its last sample. */
export const LOOKBACK_MS = 300_000;

/**
 * Says which samples a target gets as aggregates. The answer depends only on a record and on what the log has announced,
 * so those who leave samples out and the one who adds them up agree, whenever each of them gets there.
 */
export class Schedule {
  /** By the key of a scope. */
  readonly forms = new Map<string, FormHistory>();
  #versions: readonly Version[] = [];
  /** When the last version applies that may send series raw again, Unix ms. */
  #narrowedMs = 0;

  /** In the order of their announcement. */
  get versions(): readonly Version[] {
    return this.#versions;
  }

  set versions(versions: readonly Version[]) {
    this.#versions = versions;
    this.#narrowedMs = versions.findLast((version, at) => !version.widens(versions[at - 1]))?.fromMs ?? 0;
  }

  /**
   * Returns the version of the store's `aggregate` entries that forward uses for a record.
   *
   * @param appendedMs lets the caller ask what forward would use if the log had got the record at that time
   */
  versionOf(arrival: Arrival, appendedMs = arrival.appendedMs): Version | undefined {
    const version = lastBefore(this.versions, appendedMs);
    return version?.covers(arrival.tenant) === true ? version : undefined;
  }

  /** Returns how a metric is aggregated in a record with an append time, or `undefined` if it is sent raw. */
  formOf({ key }: MetricScope, appendedMs: number): Aggregated | undefined {
    return asAggregated(lastBefore(this.forms.get(key)?.changes, appendedMs)?.form);
  }

  /** Returns from when a metric is raw for lack of memory, if that is the last that was announced of it. */
  crowdedOutMs(key: string): number | undefined {
    const last = this.forms.get(key)?.changes.at(-1);
    return isRaw(last?.form) && last.form.misfit === 'memory' ? last.fromMs : undefined;
  }

  /** Whether a metric may be announced as raw at a time. */
  mayGoRaw(key: string, wallMs: number): boolean {
    return wallMs + NOTICE_MS >= this.settledMs(key);
  }

  /** Returns when the last change that concerns a metric applies, or has applied. */
  lastChangeMs(key: string): number {
    return Math.max(this.versions.at(-1)?.fromMs ?? 0, this.forms.get(key)?.changes.at(-1)?.fromMs ?? 0);
  }

  /** Returns when the last change that can make a metric's series go raw applies, or has applied. */
  lastEndMs(key: string): number {
    const last = this.forms.get(key)?.changes.at(-1);
    return Math.max(this.#narrowedMs, isRaw(last?.form) ? last.fromMs : 0);
  }

  /**
   * Returns the time of the stale marker that takes a sample's place, if the store may still return the raw series
   * beside its aggregate. For a gauge, that is at first the date of the aggregate that has the sample, so that a sum has the series
   * exactly once at every moment.
   *
   * @param scopeIn returns the series' metric in a version
   */
  markerMsOf(arrival: Arrival, scopeIn: ScopeFinder, timeMs: number): number | undefined {
    const version = this.versionOf(arrival);
    const scope = version && scopeIn(version);
    const form = scope && this.formOf(scope, arrival.appendedMs);
    if (scope === undefined || form === undefined) return undefined;
    const oldestMs = timeMs - LOOKBACK_MS;
    let beganMs = oldestMs;
    for (const changes of [this.versions, this.forms.get(scope.key)?.changes ?? []]) {
      for (const { fromMs } of changes) {
        const isLater = fromMs > beganMs && fromMs <= arrival.appendedMs;
        if (isLater && this.#formAt(arrival, scopeIn, fromMs - 1) === undefined) beganMs = fromMs;
      }
    }
    if (beganMs === oldestMs) return undefined;
    const { kind, intervalMs } = this.#formAt(arrival, scopeIn, beganMs) ?? form;
    if (kind === 'counter') return timeMs;
    // Later markers are not dated ahead, so that the series may go raw again.
    const lastEarlyMs = beganMs + 2 * intervalMs + DATED_AFTER_MS;
    return Math.max(timeMs, cutOf(Math.min(timeMs, lastEarlyMs), intervalMs) + DATED_AFTER_MS);
  }

  #formAt(arrival: Arrival, scopeIn: ScopeFinder, appendedMs: number): Aggregated | undefined {
    const version = this.versionOf(arrival, appendedMs);
    const scope = version && scopeIn(version);
    return scope && this.formOf(scope, appendedMs);
  }

  /** Returns from when on a metric may go raw again. Until then, a store would refuse samples older than a marker. */
  settledMs(key: string): number {
    const form = asAggregated(this.forms.get(key)?.changes.at(-1)?.form);
    return form?.kind !== 'gauge' ? 0 : this.lastChangeMs(key) + 3 * form.intervalMs + 2 * DATED_AFTER_MS;
  }
}

function lastBefore<Change extends { readonly fromMs: number }>(
  changes: readonly Change[] | undefined,
  timeMs: number,
): Change | undefined {
  for (let at = (changes?.length ?? 0) - 1; at >= 0; at--) {
    const change = changes?.[at];
    if (change !== undefined && change.fromMs <= timeMs) return change;
  }
  return undefined;
}
