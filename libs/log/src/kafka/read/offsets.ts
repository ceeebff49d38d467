import { LogError } from '../../log-error.ts';
import { type PartitionBounds } from '../../log.ts';
import { type Cluster } from '../cluster/cluster.ts';
import { EARLIEST, LATEST, listOffset, type ListOffsetsFields } from '../wire/list-offsets.ts';

/** Asks for offsets, and believes only a leader whom the other replicas confirm. One try each. */
export class Offsets {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Start and high watermark. */
  async bounds(topic: string, partition: number): Promise<PartitionBounds> {
    const ask = await this.#leaderOf(topic, partition);
    // The start is asked first, so that retention cannot move it beyond the end in between.
    return { start: await ask(EARLIEST), end: await ask(LATEST) };
  }

  /** The first offset appended at or after a time, or the end. */
  async atTime(topic: string, partition: number, timeMs: number): Promise<number> {
    const ask = await this.#leaderOf(topic, partition);
    const end = await ask(LATEST);
    const found = await ask(Math.max(0, Math.ceil(timeMs)));
    return found < 0 ? end : found;
  }

  async #leaderOf(topic: string, partition: number): Promise<(timestamp: number) => Promise<number>> {
    const leadership = await this.#cluster.leadership(topic, partition);
    await this.#cluster.confirmLeader(topic, partition, leadership).catch((error: unknown) => {
      // No replica answers, so the partition may have moved to other brokers altogether.
      if (!(error instanceof LogError)) this.#cluster.forgetTopic(topic);
      throw error;
    });
    return (timestamp) => this.#ask(leadership.leader, { topic, partition, leaderEpoch: leadership.epoch, timestamp });
  }

  async #ask(leader: number, fields: ListOffsetsFields): Promise<number> {
    try {
      return await listOffset(await this.#cluster.connection(leader, 'control'), fields);
    } catch (error) {
      this.#cluster.forgetTopic(fields.topic);
      throw error;
    }
  }
}
