import { clusterIdOf } from '@tandem/records';

import { isElectable } from '../election/cluster-state.ts';
import { type FollowedElection, FutureTracker } from '../election/future-tracker.ts';
import type { Trackers } from '../merge/trackers.ts';
import { rewriteBody } from '../output/bodies.ts';
import { bodyOf, type OutputOptions, writeFuture } from '../output/deduped-output.ts';
import { writeReject } from '../output/rejects.ts';
import { tallyKeyOf } from '../output/tally.ts';
import type { Transaction } from '../output/transaction.ts';
import type { ReplicaRecord } from '../replica-record.ts';
import { shardIdOf } from '../spread/shard-followers.ts';

const KEEP_ALL = { advance: (): boolean => true };

/** Passes one copy of the records with the header `future` to the stores. No election, series or clock hears of them. */
export class FutureSamples {
  readonly #options: OutputOptions;
  readonly #trackers: Pick<Trackers, 'get'>;
  readonly #tracker = new FutureTracker();

  constructor(options: OutputOptions, trackers: Pick<Trackers, 'get'>) {
    this.#options = options;
    this.#trackers = trackers;
  }

  process(entry: ReplicaRecord, transaction: Transaction): void {
    const { record, headers } = entry;
    const { tenant, pair, samples } = headers;
    const { tally } = transaction;
    const tallyKey = tallyKeyOf(record, headers);
    const { elections, activeSettings } = this.#options.state;
    const isPaired = pair !== undefined && isElectable(pair.replica);
    if (isPaired) {
      const streamId = shardIdOf(headers) ?? clusterIdOf(tenant, pair.cluster);
      const sent = { streamId, replica: pair.replica, timestampMs: elections.nowMs };
      const { failoverTimeoutMs } = activeSettings.current.elections;
      if (!this.#tracker.accepts(sent, this.#electionOf(streamId), failoverTimeoutMs)) {
        tally.dropped(tallyKey, 'standby', samples);
        return;
      }
    }
    const body = rewriteBody(bodyOf(this.#options, entry, isPaired), this.#options.settings, KEEP_ALL);
    if (!body.ok) {
      writeReject(this.#options, record, transaction, body.problem.code, body.problem.message);
      tally.dropped(tallyKey, 'reject', samples);
      return;
    }
    for (const part of body.parts) writeFuture(this.#options, transaction, entry, part);
    tally.count(tallyKey, { emitted: body.keptSamples });
  }

  #electionOf(streamId: string): FollowedElection | undefined {
    const cluster = this.#options.state.elections.get(streamId);
    if (cluster?.kind === 'elected') {
      const { replica, replicas, heardAtMs } = cluster;
      return { replica, dueAtMs: heardAtMs + (replicas.get(replica)?.expectedPauseMs ?? 0) };
    }
    const shard = this.#trackers.get(streamId)?.state;
    return shard?.elected && { replica: shard.elected.replica, dueAtMs: shard.heardAtMs };
  }
}
