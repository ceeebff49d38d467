interface Shared<T> {
  readonly key: string;
  readonly value: T;
  readonly bytes: number;
  uses: number;
}

/** Interns values under numeric IDs, with reference counting. */
export class InternTable<T> {
  readonly #ids = new Map<string, number>();
  readonly #byId: (Shared<T> | undefined)[] = [];
  /** Released IDs. Reusing them keeps the ID range dense. */
  readonly #freeIds: number[] = [];
  /** Estimated memory of all values. */
  bytes = 0;

  /** The exclusive upper bound of all IDs. */
  get idLimit(): number {
    return this.#byId.length;
  }

  /**
   * Returns the ID for a key and adds a reference.
   *
   * @param make creates the value and estimates its size if the key is new
   */
  use(key: string, make: () => { readonly value: T; readonly bytes: number }): number {
    const known = this.#ids.get(key);
    const id = known ?? this.#add({ key, ...make(), uses: 0 });
    const shared = this.#byId[id];
    if (shared !== undefined) shared.uses += 1;
    return id;
  }

  valueOf(id: number): T | undefined {
    return this.#byId[id]?.value;
  }

  /** Drops a reference. Returns the value if that was the last one. */
  release(id: number): T | undefined {
    const known = this.#byId[id];
    if (known === undefined) return undefined;
    known.uses -= 1;
    if (known.uses > 0) return undefined;
    this.#ids.delete(known.key);
    this.#byId[id] = undefined;
    this.#freeIds.push(id);
    this.bytes -= known.bytes;
    return known.value;
  }

  #add(shared: Shared<T>): number {
    const id = this.#freeIds.pop() ?? this.#byId.length;
    this.#byId[id] = shared;
    this.#ids.set(shared.key, id);
    this.bytes += shared.bytes;
    return id;
  }
}
