import { clusterIdOf } from '@tandem/records';

import { runsOf } from '../output/bodies.ts';
import { bodyOf, type Position } from '../output/deduped-output.ts';
import type { SupplyingReplica } from '../output/sources.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import { Filler, type FillerOptions } from './fill/filler.ts';
import { ListedRecord } from './fill/recent-records.ts';
import { recentFromMs, type StreamState } from './stream.ts';

/** The series are searched this often for the history that they need. */
const SURVEY_EVERY_MS = 30_000;

/** Passes on what the elected replica of one stream sends, as it arrives (SPEC.md, "Merge"). */
export class Tracker {
  readonly state: StreamState;
  /** This is absent with `dedup.fill: false`. */
  filler: Filler | undefined;
  readonly #options: FillerOptions;
  readonly #tableKey: string;
  #survey = NaN;

  constructor(options: FillerOptions, state: StreamState) {
    this.#options = options;
    this.state = state;
    this.#tableKey = keyText(state.stream.key);
    this.configure();
  }

  /** Follows the active settings. */
  configure(): void {
    const { tenant, cluster } = this.state.stream.name;
    const { enabled } = this.#options.state.activeSettings.rules().fill(tenant, clusterIdOf(tenant, cluster));
    this.filler = enabled ? (this.filler ?? new Filler(this.#options, this.state)) : undefined;
  }

  /** Applies an election, or with `undefined` a vacancy. */
  follow(elected: SupplyingReplica | undefined): void {
    const { order, state: partition } = this.#options;
    // A plain tracker would have passed those samples on already.
    order.stopWaiting(this.#tableKey);
    const times = { electedAtMs: partition.elections.nowMs, silentAtMs: -Infinity, returnedAtMs: -Infinity };
    const leftAtMs = this.state.elected === undefined ? undefined : this.filler?.electedHeardMs;
    Object.assign(this.state, { elected, leftAtMs: leftAtMs ?? -Infinity }, times);
    this.filler?.reopen();
  }

  /** Forgets the records that it has listed, because they have the times of a clock that was ahead of `nowMs`. */
  restart(nowMs: number): void {
    const { state } = this;
    state.heardAtMs = -Infinity;
    state.historyMs = Math.min(state.historyMs, nowMs);
    state.electedAtMs = Math.min(state.electedAtMs, nowMs);
    state.silentAtMs = state.returnedAtMs = state.leftAtMs = -Infinity;
    this.filler = undefined;
    this.configure();
  }

  /** Processes a record of the elected replica. Returns a promise only if it has to read the log. */
  accept(entry: ReplicaRecord, position: Position): Promise<void> | undefined {
    const { state, filler } = this;
    const { order, settings } = this.#options;
    if (state.elected === undefined) return undefined;
    const { record, headers } = entry;
    const runs = runsOf(bodyOf(this.#options, entry), settings);
    const passage = { record, headers, transaction: position.transaction, epoch: state.elected.epoch, runs };
    state.historyMs = Math.min(state.historyMs, headers.span?.minTimestampMs ?? Infinity);
    const pass = (): Promise<void> | undefined =>
      after(order.accept(passage, filler?.gateFor(entry, runs)), () => {
        filler?.hear(entry, new ListedRecord(entry, runs, position.nowMs), position);
        return undefined;
      });
    return after(order.releaseStopped(position), () => after(filler?.beforeElected(entry, runs, position), pass));
  }

  /** Processes a record of a standby. */
  drop(entry: ReplicaRecord, position: Position): void {
    const { state, order, settings } = this.#options;
    state.index.touch(this.#tableKey, entry.record.timestampMs);
    order.hear(entry);
    this.filler?.hear(
      entry,
      new ListedRecord(entry, runsOf(bodyOf(this.#options, entry), settings), position.nowMs),
      position,
    );
  }

  /** Does what is due in a new second of log time. Returns a promise only if it has to read the log. */
  tick(position: Position): Promise<void> | undefined {
    const { state } = this;
    const { nowMs } = position;
    const survey = Math.floor(nowMs / SURVEY_EVERY_MS);
    if (survey !== this.#survey) {
      this.#survey = survey;
      const targets = state.elected && this.#options.state.index.targets(this.#tableKey);
      if (targets !== undefined && targets.table.size > 0) state.historyMs = Math.min(nowMs, targets.historyMs(nowMs));
      this.filler?.sweep(recentFromMs(state.historyMs, nowMs), targets?.table.size ?? 0);
    }
    return this.filler?.tick(position);
  }
}

/** Runs a step after another. It makes no promise unless one of them does, because nearly all records need none. */
function after(first: Promise<void> | undefined, next: () => Promise<void> | undefined): Promise<void> | undefined {
  return first === undefined ? next() : first.then(next);
}
