import { MAX_SOURCES } from '@tandem/prometheus/series';

/** A replica, and the epoch in which its samples were emitted. */
export interface SupplyingReplica {
  readonly replica: string;
  readonly epoch: number;
}

/** Numbers the sources of one key for its series table. 0 stands for a sender outside an HA pair. */
export class Sources {
  readonly #ids = new Map<string, number>();
  readonly #sources: SupplyingReplica[] = [];
  #count = 0;

  idOf(epoch: number | undefined, replica: string | undefined): number {
    if (epoch === undefined || replica === undefined) return 0;
    const name = nameOf({ epoch, replica });
    let id = this.#ids.get(name);
    if (id !== undefined) return id;
    // A number is reused only after thousands of elections, when its series have long ended.
    id = 1 + (this.#count++ % (MAX_SOURCES - 1));
    const previous = this.#sources[id];
    if (previous !== undefined) this.#ids.delete(nameOf(previous));
    this.#sources[id] = { epoch, replica };
    this.#ids.set(name, id);
    return id;
  }

  get(id: number): SupplyingReplica | undefined {
    return this.#sources[id];
  }
}

function nameOf({ epoch, replica }: SupplyingReplica): string {
  return `${epoch} ${replica}`;
}
