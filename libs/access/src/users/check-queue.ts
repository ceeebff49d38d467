/** Each password check takes about 50 ms. */
const MAX_PER_CLIENT = 50;
const MAX_PER_LANE = 200;

interface Job {
  readonly client: string;
  readonly run: () => Promise<void>;
}

/**
 * Runs one job at a time. The lanes take turns, and one client can fill only a part of a lane, so a flood delays
 * others by one job a turn. The caller bounds the number of lanes.
 */
export class CheckQueue<Lane> {
  /** The first lane has the next turn. */
  readonly #lanes = new Map<Lane, Job[]>();
  #isRunning = false;

  /** Returns undefined if the lane, or the client's part of it, is full. */
  add<Result>(lane: Lane, client: string, work: () => Promise<Result>): Promise<Result> | undefined {
    const jobs = this.#lanes.get(lane) ?? [];
    if (jobs.length >= MAX_PER_LANE || jobs.filter((job) => job.client === client).length >= MAX_PER_CLIENT) {
      return undefined;
    }
    this.#lanes.set(lane, jobs);
    return new Promise((resolve, reject) => {
      jobs.push({ client, run: () => work().then(resolve, reject) });
      if (!this.#isRunning) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    // A map's iterator also visits what is set meanwhile.
    for (const [lane, jobs] of this.#lanes) {
      await jobs[0]?.run();
      jobs.shift();
      this.#lanes.delete(lane);
      if (jobs.length > 0) this.#lanes.set(lane, jobs);
    }
    this.#isRunning = false;
  }
}
