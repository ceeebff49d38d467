import { delay } from '@tandem/testing';

import type { Hole } from '../../../harness/judge/promise.ts';
import { clusterStatus } from '../../../harness/stage/tandem-api.ts';
import { type Sender, SENDERS } from './jobs.ts';

const POLL_MS = 500;

/** Times are Unix ms. */
interface FaultTime {
  /** A fault of Tandem has none, because it hits both pairs. */
  readonly sender: Sender | undefined;
  readonly fromMs: number;
  readonly toMs: number;
}

interface Sighting {
  readonly sender: Sender;
  readonly elected: string;
  readonly atMs: number;
}

/** When the pairs had faults, and which replicas were elected. */
export class Timeline {
  readonly #faults: FaultTime[] = [];
  readonly #sightings: Sighting[] = [];

  /** Notes a fault that lasts as long as some work. */
  async fault(sender: Sender | undefined, work: () => Promise<void>): Promise<void> {
    const fromMs = Date.now();
    await work();
    this.#faults.push({ sender, fromMs, toMs: Date.now() });
  }

  /** Keeps asking a Tandem for its elections, whenever it answers, until the signal aborts. */
  async watch(url: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      for (const sender of SENDERS) {
        const elected = (await clusterStatus(url, sender).catch(() => undefined))?.elected?.replica;
        if (elected !== undefined) this.#sightings.push({ sender, elected, atMs: Date.now() });
      }
      await delay(POLL_MS);
    }
  }

  hasTwoFaults(sender: Sender, { fromMs, toMs }: Hole): boolean {
    const own = this.#faults.filter((fault) => (fault.sender ?? sender) === sender);
    return own.filter((fault) => fault.fromMs <= toMs && fault.toMs >= fromMs).length > 1;
  }

  /** Checks whether Tandem named another replica as elected, both in its last answer before a time and in its next. */
  wasStandby(sender: Sender, replica: string, atMs: number): boolean {
    const own = this.#sightings.filter((sighting) => sighting.sender === sender);
    const around = [own.findLast((one) => one.atMs <= atMs), own.find((one) => one.atMs >= atMs + POLL_MS)];
    return around.every((sighting) => sighting !== undefined && sighting.elected !== replica);
  }
}
