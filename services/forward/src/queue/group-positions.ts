import { type Claim, partitionKey, type RepartitionedLog } from '@tandem/log';

import type { Tenancy } from '../config/tenants.ts';
import type { PacedPosition } from './heads.ts';
import { decodeLanes, type Place } from './lane-note.ts';

export type PositionReader = Pick<RepartitionedLog, 'committed' | 'committedProgress' | 'partitions' | 'layoutStarts'>;

/** Tells how far a consumer group is in every partition, including those of other instances. */
export class GroupPositions {
  readonly #log: PositionReader;
  readonly #group: string;
  readonly #topics: readonly string[];
  readonly #hasLanes: boolean;
  readonly #routing: string | undefined;
  readonly #own = new Map<string, { readonly signal: AbortSignal; place: Place }>();

  constructor(log: PositionReader, group: string, topics: readonly string[], tenancy: Tenancy) {
    this.#hasLanes = tenancy.isInRequest;
    this.#routing = tenancy.routing?.digest;
    this.#log = log;
    this.#group = group;
    this.#topics = topics;
  }

  /** Returns a claim whose commits are noted here, because the log does not store those in an earlier layout. */
  follow(claim: Claim): Claim {
    const { topic, partition, position, progress, signal } = claim;
    const own = { signal, place: { position, progress } };
    this.#own.set(partitionKey(claim), own);
    const commit: Claim['commit'] = async (next, outputs, note) => {
      await claim.commit(next, outputs, note);
      own.place = { position: next, progress: note };
    };
    return { topic, partition, position, progress, signal, commit };
  }

  /** Returns the positions of a tenant, or else the oldest of all tenants that the target does not hold. */
  async read(tenant?: string): Promise<PacedPosition[]> {
    const topics = this.#topics.map(async (topic) => {
      const length = await this.#log.partitions(topic);
      return Promise.all(Array.from({ length }, (_, partition) => this.#positionOf(topic, partition, tenant)));
    });
    return (await Promise.all(topics)).flat();
  }

  async #positionOf(topic: string, partition: number, tenant: string | undefined): Promise<PacedPosition> {
    const own = this.#own.get(partitionKey({ topic, partition }));
    const place = own?.signal.aborted === false ? own.place : await this.#noteOf(topic, partition);
    if (place !== undefined) return { topic, partition, offset: this.#offsetIn(place, tenant) };
    const layoutStart = (await this.#log.layoutStarts(topic, partition)).at(-1) ?? 0;
    // A new group begins with the current layout.
    const offset = (await this.#log.committed(this.#group, topic, partition)) ?? layoutStart;
    return { topic, partition, offset, mayBeOutdated: offset < layoutStart };
  }

  async #noteOf(topic: string, partition: number): Promise<Place | undefined> {
    return this.#hasLanes ? this.#log.committedProgress(this.#group, topic, partition) : undefined;
  }

  #offsetIn(place: Place, tenant: string | undefined): number {
    if (!this.#hasLanes) return place.position;
    const { main, parked, ahead, paced = [], isUnnamed } = decodeLanes(place, this.#routing);
    if (tenant === undefined)
      return Math.min(main.position, ...Array.from(paced, (each) => (parked.get(each) ?? place).position));
    return Math.max(
      (parked.get(tenant) ?? (isUnnamed?.(tenant) === true ? place : main)).position,
      ahead.get(tenant) ?? 0,
    );
  }
}
