/** Each lane that runs reads the partition by itself and has a backlog of its own. Further tenants take turns. */
const MAX_RUNNING = 15;

/** Lets the parked lanes of a partition run, in the order in which they ask. */
export class Turns {
  #running = 0;
  readonly #waiting: (() => void)[] = [];

  get areAllTaken(): boolean {
    return this.#running >= MAX_RUNNING;
  }

  /** Whether a lane is waiting for its turn. */
  get areWanted(): boolean {
    return this.#waiting.length > 0;
  }

  /** Runs a lane's turn as soon as one is free. */
  async take<Result>(turn: () => Promise<Result>): Promise<Result> {
    if (this.areAllTaken) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#running++;
    try {
      return await turn();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      next?.();
    }
  }
}
