import { type Log, topicName } from '@tandem/log';
import { delay, until } from '@tandem/testing';

import { PARTITIONS } from '../../stage/backend.ts';

/** Polls the committed offsets of dedup and forward, and records any that move backwards. */
export class PositionWatch {
  readonly falls: string[] = [];
  readonly #positions = new Map<string, number>();
  readonly #watching: Promise<unknown>;
  #isOver = false;

  constructor(log: Pick<Log, 'committed'>, prefix: string, target: string) {
    this.#watching = Promise.all([
      this.#watch(log, `${prefix}dedup`, topicName(prefix, 'samples')),
      this.#watch(log, `${prefix}forward.${target}`, topicName(prefix, 'deduped')),
    ]);
  }

  /** Waits until both groups have advanced in every partition in which they have an offset. */
  async untilAllMove(): Promise<void> {
    const has = (group: string): boolean => [...this.#positions.keys()].some((name) => name.includes(group));
    await until(() => has('dedup') && has('forward'), { what: 'positions of both groups' });
    const before = [...this.#positions];
    const stuck = (): readonly string[] =>
      before.filter(([name, at]) => this.#positions.get(name) === at).map(([name]) => name);
    await until(() => stuck().length === 0, {
      what: 'all positions to move on',
      detail: () => stuck().join(', '),
      timeoutMs: 180_000,
    });
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#watching;
  }

  async #watch(log: Pick<Log, 'committed'>, group: string, topic: string): Promise<void> {
    for (let partition = 0; !this.#isOver; partition = (partition + 1) % PARTITIONS) {
      const name = `${group} ${partition}`;
      const before = this.#positions.get(name) ?? 0;
      // The call fails while the coordinator is unavailable.
      const now = (await log.committed(group, topic, partition).catch(() => before)) ?? 0;
      if (now < before) this.falls.push(`${name}: from ${before} to ${now}`);
      if (now > 0) this.#positions.set(name, now);
      await delay(150);
    }
  }
}
