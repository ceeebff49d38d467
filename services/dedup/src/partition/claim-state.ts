import { lastRecordBefore, type LogRecord } from '@tandem/log';
import { inTurn } from '@tandem/runtime/time';

import type { ClusterSlots } from '../clusters/cluster-slots.ts';
import type { DedupObserver } from '../clusters/observer.ts';
import type { StoredClusters } from '../clusters/stored-clusters.ts';
import { type PartitionContext, sourceOf } from '../context.ts';
import { ClusterSilences } from '../election/cluster-silences.ts';
import { ElectionTable } from '../election/election-table.ts';
import type { ClusterName } from '../replica-record.ts';
import type { SenderWatch } from '../senders/sender-watch.ts';
import { type ConfiguredSettings, PartitionSettings } from '../settings/partition-settings.ts';
import type { CommitLoop } from './commit-loop.ts';

/** The surroundings of a processor, for the time of one claim. */
export interface ClaimContext extends PartitionContext {
  /** The committed position at the takeover. */
  readonly position: number;
  /** Returns the most recently loaded decision settings. */
  readonly configured: () => ConfiguredSettings;
  readonly loop: CommitLoop;
  readonly observer: DedupObserver;
  readonly slots: ClusterSlots;
}

/** The state that every claimed partition has. */
export interface ClaimState {
  readonly activeSettings: PartitionSettings;
  /** This is false for a new partition, which starts with the configured settings. */
  settingsAreWritten: boolean;
  readonly elections: ElectionTable;
  readonly silences: ClusterSilences;
  /** The names of the clusters by id. */
  readonly names: Map<string, ClusterName>;
  /** By cluster id. They are informational and do not survive a takeover. */
  readonly watches: Map<string, SenderWatch>;
}

/** Restores the settings and the elections as they were last stored. `replayHeaders` then brings them up to date. */
export function restoreElections(
  context: ClaimContext,
  { changes, forgottenEpoch, clusters }: StoredClusters,
): ClaimState {
  const activeSettings = new PartitionSettings(changes, { ...context.configured(), fromOffset: context.position });
  const { elections: general, overrides = [] } = activeSettings.current;
  const clustersElsewhere = (tenant: string, clusterId: string): number =>
    context.slots.takenElsewhere(tenant, clusterId, context);
  const elections = new ElectionTable(general, { clustersElsewhere, overrides, forgottenEpoch });
  const names = new Map<string, ClusterName>();
  const silences = new ClusterSilences();
  for (const [clusterId, { tenant, cluster, state, unheardMs }] of clusters) {
    silences.restore(clusterId, state, unheardMs);
    names.set(clusterId, { tenant, cluster });
    elections.restore({ tenant, clusterId, state });
  }
  return { activeSettings, settingsAreWritten: changes !== undefined, elections, silences, names, watches: new Map() };
}

/** The point at which a stream's state was last stored. */
interface Checkpoint {
  readonly streamId: string;
  /** The offset of the record at which it was stored. `atMs` is that record's log time. */
  readonly sourceOffset: number;
  readonly atMs: number;
}

export function checkpointsOf({ clusters }: StoredClusters): readonly Checkpoint[] {
  return [...clusters].flatMap(([streamId, { state, sourceOffset }]) =>
    state.kind === 'elected' ? { streamId, sourceOffset, atMs: state.heardAtMs } : [],
  );
}

/**
 * Replays the records between each stream's checkpoint and the committed position.
 *
 * @param recall applies a record at the partition's clock, if its stream is among those stored before it
 */
export async function replayHeaders(
  context: ClaimContext,
  { activeSettings, elections }: ClaimState,
  checkpoints: readonly Checkpoint[],
  recall: (record: LogRecord, clockMs: number, open: ReadonlySet<string>) => void,
): Promise<void> {
  const { reader, clock, signal, position } = context;
  // A settings change stores every stream, so the whole replay runs under the latest settings.
  const { elections: general, overrides = [] } = activeSettings.current;
  const timeoutsMs = [general, ...overrides.map(({ settings }) => settings)].map((own) => own.failoverTimeoutMs ?? 0);
  // A later record would have stored its stream again. Earlier settings may have spaced announcements further apart.
  const rangeMs = Math.max(general.updateTimeoutMs + general.updateTimeoutJitterMs, ...timeoutsMs);
  const sorted = checkpoints.toSorted((a, b) => a.sourceOffset - b.sourceOffset);
  const open = new Set<string>();
  let at = 0;
  let clockMs = 0;
  let untilMs = 0;
  const openBefore = (offset: number): void => {
    for (let next = sorted[at]; next !== undefined && next.sourceOffset < offset; next = sorted[++at]) {
      open.add(next.streamId);
      untilMs = Math.max(untilMs, next.atMs + rangeMs);
    }
  };
  /** Reads from an offset until the range of every stream that was opened along the way has ended. */
  const read = async (from: number): Promise<void> => {
    openBefore(from);
    for await (const { records } of reader.read({ ...sourceOf(context), from, until: position })) {
      for (const record of records) {
        clockMs = Math.max(clockMs, record.timestampMs);
        openBefore(record.offset);
        if (clockMs >= untilMs) return;
        await inTurn(() => recall(record, clockMs, open), clock);
      }
    }
    signal.throwIfAborted();
    openBefore(Infinity);
  };
  for (let first = sorted[0]; first !== undefined; first = sorted[at]) {
    clockMs = untilMs = first.atMs;
    await read(first.sourceOffset + 1);
  }
  const last = await lastRecordBefore(reader, sourceOf(context), position);
  if (last !== undefined) elections.recallTime(Math.max(clockMs, last.timestampMs));
}
