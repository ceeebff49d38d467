import { Agent } from 'node:http';

import type { Protocol } from '@tandem/remote-write';
import { delay, Random } from '@tandem/testing';

import type { TimedBody } from '@tandem/system-tests/harness/data/timed-body';
import { SCRAPE_INTERVAL_MS, seriesOf } from '@tandem/system-tests/harness/load/bodies';
import { bodyOf, OFFSET_MS, stepOf } from '../path/pairs.ts';
import type { Sent } from '../path/relays.ts';
import { Overloaded, post } from '../path/send.ts';

export const PAIRS = 8;
export const SAMPLES_PER_REQUEST = 2000;

/** The senders make all requests from this many bodies, because ten million series would take gigabytes. */
const TEMPLATES = 12;
/** Senders that are this late do not run at their pace any more. */
const MAX_LATE_MS = 20_000;

/** The sender overwrites the last five digits of these label values before it sends a request. */
const NUMBERED = { cluster: 'prod-eu-00000', prometheus: 'monitoring/k8s-00000', replica: 'prometheus-k8s-00000' };

/** A request in the schedule of the pairs. */
export interface Turn {
  /** From the start of the run. */
  readonly dueMs: number;
  readonly replica: number;
  /** The number of its 2000 series, which stay together in every scrape. */
  readonly block: number;
  readonly scrape: number;
}

export interface Load {
  /** Series per replica, of all pairs together. */
  readonly series: number;
  /** Dedup reads the standby too, for three minutes after a series of a pair has begun or ended. */
  readonly hasNewSeries: boolean;
}

/**
 * Yields evenly spaced requests, in which the second replica follows the first. Unless the series are to count as new,
 * it joins only after two scrapes, which spares the run those three minutes.
 */
export function* turnsOf({ series, hasNewSeries }: Load): Generator<Turn> {
  const blocks = Math.ceil(series / SAMPLES_PER_REQUEST);
  if (blocks === 0) return;
  const spacingMs = SCRAPE_INTERVAL_MS / blocks;
  const behind = Math.round(OFFSET_MS / spacingMs);
  for (let slot = 0; ; slot++) {
    for (const replica of [0, 1]) {
      const count = slot - replica * behind;
      const dueMs = Math.round((slot + replica / 2) * spacingMs);
      const hasJoined = replica === 0 || hasNewSeries || slot > 2 * blocks;
      if (count >= 0 && hasJoined) yield { dueMs, replica, block: count % blocks, scrape: Math.floor(count / blocks) };
    }
  }
}

/** Builds the body of any turn. Both protocols get the same samples. */
export class Bodies {
  readonly #templates: readonly Template[];

  constructor(protocol: Protocol, samples = SAMPLES_PER_REQUEST) {
    const random = new Random(1);
    const { cluster, prometheus, replica } = NUMBERED;
    this.#templates = Array.from({ length: TEMPLATES }, () => {
      const series = seriesOf(random, { cluster, prometheus }, samples);
      const body = bodyOf(protocol, series, replica, Date.now());
      const digitsAt = [cluster, prometheus, replica].map((value) => endsOf(value, body.raw));
      return { body, digitsAt, steps: series.map(() => stepOf(random)) };
    });
  }

  of({ block, replica, scrape }: Turn, timestampMs: number): Uint8Array {
    const template = this.#templates[block % TEMPLATES];
    if (template === undefined) throw new RangeError(`there is no block ${block}`);
    const { body, digitsAt, steps } = template;
    for (const [label, number] of [block % PAIRS, block, replica].entries()) {
      const digits = Buffer.from(String(number).padStart(5, '0'));
      for (const end of digitsAt[label] ?? []) for (let i = 0; i < 5; i++) body.raw[end - 5 + i] = digits[i] ?? 0;
    }
    body.setValues((series) => (steps[series] ?? 1) * (1000 + scrape));
    return body.withTimestamps(() => timestampMs).value;
  }
}

interface Template {
  readonly body: TimedBody;
  /** For each numbered label, the offsets at which its values end. */
  readonly digitsAt: readonly (readonly number[])[];
  readonly steps: readonly number[];
}

function endsOf(text: string, raw: Uint8Array): readonly number[] {
  const bytes = Buffer.from(raw.buffer, raw.byteOffset, raw.length);
  const ends = [];
  for (let at = bytes.indexOf(text); at !== -1; at = bytes.indexOf(text, at + 1)) ends.push(at + text.length);
  return ends;
}

export interface Receiver {
  readonly url: string;
  readonly protocol: Protocol;
}

/** Sends the same samples to all receivers. A sample's timestamp is the time at which its request is due. */
export class Senders {
  readonly #receivers: readonly Receiver[];
  readonly #bodies: ReadonlyMap<Protocol, Bodies>;
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 64, timeout: 4000 });
  readonly #sent = { requests: 0, samples: 0, samplesOfOne: 0, bytes: { v1: 0, v2: 0 } };

  constructor(receivers: readonly Receiver[]) {
    this.#receivers = receivers;
    const protocols = [...new Set(receivers.map(({ protocol }) => protocol))];
    this.#bodies = new Map(protocols.map((protocol) => [protocol, new Bodies(protocol)]));
  }

  /** What each receiver has been sent so far. */
  get sent(): Sent & { readonly bytes: Readonly<Record<Protocol, number>> } {
    return structuredClone(this.#sent);
  }

  /** Rejects with `Overloaded` if the senders cannot keep their pace. */
  async run(load: Load, durationMs: number): Promise<void> {
    const startMs = Date.now();
    const open = new Map<Promise<unknown>, number>();
    try {
      for (const turn of turnsOf(load)) {
        const dueMs = startMs + turn.dueMs;
        await delay(dueMs - Date.now());
        const [oldestMs = dueMs] = open.values();
        if (turn.dueMs >= durationMs) break;
        if (Date.now() - oldestMs > MAX_LATE_MS) {
          const late = Date.now() - dueMs > MAX_LATE_MS / 2 ? 'the senders' : 'an answer';
          await Promise.all(open.keys());
          throw new Overloaded(`${late} fell ${MAX_LATE_MS / 1000} s behind`);
        }
        const sending = this.#send(turn, dueMs);
        open.set(sending, dueMs);
        // A request that has failed stays open, and so ends the run.
        sending.then(
          () => open.delete(sending),
          () => undefined,
        );
      }
      await Promise.all(open.keys());
    } finally {
      this.#agent.destroy();
    }
  }

  #send(turn: Turn, timestampMs: number): Promise<unknown> {
    this.#sent.requests++;
    this.#sent.samples += SAMPLES_PER_REQUEST;
    if (turn.replica === 0) this.#sent.samplesOfOne += SAMPLES_PER_REQUEST;
    const posts = [...this.#bodies].flatMap(([protocol, bodies]) => {
      const body = bodies.of(turn, timestampMs);
      this.#sent.bytes[protocol] += body.length;
      const receivers = this.#receivers.filter((receiver) => receiver.protocol === protocol);
      return receivers.map(({ url }) => post(url, this.#agent, protocol, body));
    });
    return Promise.all(posts);
  }
}
