import { sampleKey, type TracedSample } from '../data/traced-samples.ts';

interface Entry {
  readonly value: number;
  acknowledged: boolean;
}

/** Tracks which samples were sent and which were acknowledged with a 2xx. */
export class SentLedger {
  readonly #entries = new Map<string, Entry>();
  readonly #refused: string[] = [];
  #acknowledgedRequests = 0;
  #repeatedRequests = 0;

  sent(samples: readonly TracedSample[]): void {
    for (const sample of samples) this.#entries.set(sampleKey(sample), { value: sample.value, acknowledged: false });
  }

  acknowledged(samples: readonly TracedSample[]): void {
    this.#acknowledgedRequests++;
    for (const sample of samples) {
      const entry = this.#entries.get(sampleKey(sample));
      if (entry !== undefined) entry.acknowledged = true;
    }
  }

  repeated(): void {
    this.#repeatedRequests++;
  }

  /** Records a permanent rejection, which no request of this load should get. */
  refused(sender: string, answer: string): void {
    this.#refused.push(`${sender}: ${answer}`);
  }

  entry(sample: TracedSample): Entry | undefined {
    return this.#entries.get(sampleKey(sample));
  }

  /** The key is {@link sampleKey}. */
  get entries(): ReadonlyMap<string, Entry> {
    return this.#entries;
  }

  get refusals(): readonly string[] {
    return this.#refused;
  }

  get acknowledgedRequests(): number {
    return this.#acknowledgedRequests;
  }

  get repeatedRequests(): number {
    return this.#repeatedRequests;
  }
}
