import { decode, decompress, type Protocol } from '@tandem/remote-write';
import type { WriteOutcome, WriteRequest } from '@tandem/remote-write/client';
import { sleep } from '@tandem/runtime/time';

/** A series' name and a timestamp. */
export type Sample = readonly [string, number];

export interface Received extends WriteRequest {
  readonly samples: readonly Sample[];
  readonly atMs: number;
}

export const FAILED: WriteOutcome = { outcome: 'retry', reason: 'server-error', status: 500, message: 'no' };

/** Refuses as Prometheus does, whose 400 to a 1.0 request means that it has stored nothing. */
export function refusal(status: number): WriteOutcome {
  return { outcome: 'refused', status, message: 'no', ...(status === 400 ? { text: 'out of order sample' } : {}) };
}

export function samplesIn(protocol: Protocol, body: Uint8Array): Sample[] {
  const inflated = decompress(body, Infinity);
  const decoded = inflated.ok ? decode(protocol, inflated.data) : inflated;
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return decoded.series.flatMap(({ labels, samples }) =>
    samples.map(({ timestampMs }): Sample => [labels[0]?.value ?? '', timestampMs]),
  );
}

/**
 * A target that stores like Prometheus. It refuses samples that are older than their series' latest, and those of
 * series named `bad…`. It then stores nothing of a 1.0 request, and the rest of a 2.0 request.
 */
export class Store {
  readonly requests: Received[] = [];
  readonly samples: Sample[] = [];
  readonly latest = new Map<string, number>();
  maxInFlight = 0;
  delayMs: (request: Received) => number = () => 0;
  /** Overrides the response. */
  answer: (request: Received) => WriteOutcome | undefined = () => undefined;
  #inFlight = 0;

  async send(request: WriteRequest): Promise<WriteOutcome> {
    const { signal = new AbortController().signal } = request;
    const received = { atMs: Date.now(), ...request, samples: samplesIn(request.protocol, request.body) };
    this.requests.push(received);
    this.maxInFlight = Math.max(this.maxInFlight, ++this.#inFlight);
    const delayMs = this.delayMs(received);
    await (delayMs > 0 ? sleep(delayMs, signal) : Promise.resolve());
    this.#inFlight--;
    return signal.aborted ? FAILED : (this.answer(received) ?? this.write(received));
  }

  /** Gives these responses first. */
  script(...outcomes: (WriteOutcome | undefined)[]): void {
    this.answer = () => outcomes.shift();
  }

  write({ protocol, samples }: Received): WriteOutcome {
    const good = samples.filter(([name, time]) => !name.startsWith('bad') && time >= (this.latest.get(name) ?? 0));
    if (protocol === 'v1' && good.length < samples.length) return refusal(400);
    for (const [name, time] of good) {
      if (time <= (this.latest.get(name) ?? -1)) continue;
      this.latest.set(name, time);
      this.samples.push([name, time]);
    }
    const counts = protocol === 'v1' ? {} : { written: { samples: good.length, histograms: 0, exemplars: 0 } };
    const partly = { ...refusal(400), text: 'out of order sample for series {}' };
    return { ...(good.length < samples.length ? partly : { outcome: 'delivered', status: 204 }), ...counts };
  }
}
