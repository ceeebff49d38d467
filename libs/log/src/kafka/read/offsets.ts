import { LogError } from '../../log-error.ts';
import type { PartitionBounds } from '../../log.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { Batcher } from '../wire/batcher.ts';
import {
  type CommittedOffset,
  EARLIEST,
  fetchOffsets,
  type FoundOffset,
  type FoundOffsets,
  LATEST,
  listOffsets,
  type ListOffsetsFields,
  type OffsetFetchFields,
} from '../wire/offset-requests.ts';

/** Looks up offsets, without retries. It trusts a leader only after the other replicas confirm it. */
export class Offsets {
  readonly #cluster: Cluster;
  readonly #lookups = new Batcher<ListOffsetsFields, FoundOffsets>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns the log start offset and the high watermark. */
  async bounds(topic: string, partition: number): Promise<PartitionBounds> {
    const lookup = await this.#leaderLookup(topic, partition);
    const topicId = this.#cluster.lives.of(topic)?.id;
    // Fetch the start first, so that retention cannot move it past the end in between.
    return { start: (await lookup(EARLIEST)).offset, end: (await lookup(LATEST)).offset, topicId };
  }

  /** Returns the first record whose append time is at or after a time, if there is one, and the end offset. */
  async atTime(
    topic: string,
    partition: number,
    timeMs: number,
  ): Promise<{ readonly found: FoundOffset | undefined; readonly end: number }> {
    const lookup = await this.#leaderLookup(topic, partition);
    const { offset: end } = await lookup(LATEST);
    const found = await lookup(Math.max(0, Math.ceil(timeMs)));
    return { found: found.offset < 0 ? undefined : found, end };
  }

  async #leaderLookup(topic: string, partition: number): Promise<(timestamp: number) => Promise<FoundOffset>> {
    const leadership = await this.#cluster.leadership(topic, partition);
    await this.#cluster.confirmLeader(topic, partition, leadership).catch((error: unknown) => {
      // No replica answers, so the partition may have moved to other brokers altogether.
      if (!(error instanceof LogError)) this.#cluster.forgetTopic(topic);
      throw error;
    });
    return (timestamp) =>
      this.#listOffset(leadership.leader, { topic, partition, leaderEpoch: leadership.epoch, timestamp });
  }

  async #listOffset(leader: number, fields: ListOffsetsFields): Promise<FoundOffset> {
    try {
      const found = await this.#lookups.ask(`${leader} ${fields.timestamp}`, fields, async (all) =>
        listOffsets(await this.#cluster.connection(leader, 'control'), all),
      );
      return found(fields);
    } catch (error) {
      this.#cluster.forgetTopic(fields.topic);
      throw error;
    }
  }
}

/**
 * Fetches a group's committed offset, if any. It fails while a transaction on that offset is open, and does not retry.
 */
export function committedOffset(cluster: Cluster, fields: OffsetFetchFields): Promise<CommittedOffset | undefined> {
  const { group } = fields;
  return cluster.withGroupCoordinator(group, async (coordinator) => {
    const committed = await cluster.offsetFetches.ask(`${coordinator} ${group}`, fields, async (all) => {
      await cluster.confirmCoordinator(group, coordinator);
      return fetchOffsets(await cluster.connection(coordinator, 'control'), group, all);
    });
    return committed(fields);
  });
}
