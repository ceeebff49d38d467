/** With fewer writes, one pause of this process could make a broker look slow. */
const MIN_WRITES = 10;
const MAX_WRITES = 100;
const MAX_AGE_MS = 60_000;

interface Write {
  readonly atMs: number;
  readonly durationMs: number;
}

/** Keeps the durations of each broker's latest writes. A busy process lengthens many of them, but hardly the quickest. */
export class WriteTimes {
  readonly #byBroker = new Map<string, Write[]>();

  note(broker: string, write: Write): void {
    const writes = this.#byBroker.getOrInsertComputed(broker, () => []);
    if (writes.push(write) > MAX_WRITES) writes.shift();
  }

  /** Leaves out the brokers that have had too few writes lately. */
  quickestMs(nowMs: number): ReadonlyMap<string, number> {
    const quickest = new Map<string, number>();
    for (const [broker, writes] of this.#byBroker) {
      const recent = writes.filter(({ atMs }) => nowMs - atMs <= MAX_AGE_MS);
      if (recent.length === 0) this.#byBroker.delete(broker);
      if (recent.length >= MIN_WRITES) quickest.set(broker, Math.min(...recent.map(({ durationMs }) => durationMs)));
    }
    return quickest;
  }
}
