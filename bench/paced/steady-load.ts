import type { Protocol } from '@tandem/remote-write';
import type { TimedBody } from '@tandem/system-tests/harness/data/timed-body';
import { SCRAPE_INTERVAL_MS, seriesOf } from '@tandem/system-tests/harness/load/bodies';
import { Random } from '@tandem/testing';

import { bodyOf, OFFSET_MS, stepOf } from '../path/pairs.ts';
import { PAIRS, type Request, SAMPLES_PER_REQUEST, type Span } from './senders.ts';

/** The senders make all requests from this many bodies, because ten million series would take gigabytes. */
const TEMPLATES = 12;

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

/** Yields the requests of pairs whose generated series never change. A sample has the time at which it is due. */
export function* steadyRequests({ series, startMs, durationMs }: Span): Generator<Request> {
  const bodies: Partial<Record<Protocol, Bodies>> = {};
  for (const turn of turnsOf(series)) {
    if (turn.dueMs >= durationMs) return;
    const body = (protocol: Protocol): Uint8Array =>
      (bodies[protocol] ??= new Bodies(protocol)).of(turn, startMs + turn.dueMs);
    yield { dueMs: turn.dueMs, replica: turn.replica, samples: SAMPLES_PER_REQUEST, bodyOf: body };
  }
}

/** Yields evenly spaced requests, in which the second replica follows the first. */
export function* turnsOf(series: number): Generator<Turn> {
  const blocks = Math.ceil(series / SAMPLES_PER_REQUEST);
  if (blocks === 0) return;
  const spacingMs = SCRAPE_INTERVAL_MS / blocks;
  const behind = Math.round(OFFSET_MS / spacingMs);
  for (let slot = 0; ; slot++) {
    for (const replica of [0, 1]) {
      const count = slot - replica * behind;
      const dueMs = Math.round((slot + replica / 2) * spacingMs);
      if (count >= 0) yield { dueMs, replica, block: count % blocks, scrape: Math.floor(count / blocks) };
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
