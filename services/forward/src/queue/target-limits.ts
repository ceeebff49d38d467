import type { Logger } from '@tandem/runtime/telemetry';

import type { Target } from '../config/target.ts';
import type { Body, ProtocolChoice } from '../prepare/preparer.ts';
import type { Size } from './piece.ts';

const MAX_REQUEST_BYTES = 4 * 1_048_576;
const MIN_REQUEST_BYTES = 1024;
/** A learned size doubles at this interval, in case the target's limit has been raised. */
const RELAX_INTERVAL_MS = 30_000;

/** The protocol and request size that a target accepts. All its partitions share what one of them learns. */
export class TargetLimits {
  /** The latest accepted requests of two tenants, newest first. */
  accepted: { readonly tenant: string | undefined; readonly body: Body; readonly atMs: number }[] = [];
  readonly #target: Omit<Target, 'transport'>;
  readonly #logger: Logger;
  readonly #now: () => number;
  #protocol: ProtocolChoice;
  #learned: { readonly bytes: number; readonly atMs: number } | undefined;
  #suspected: { readonly bytes: number; readonly atMs: number } | undefined;

  constructor(target: Omit<Target, 'transport'>, logger: Logger, now: () => number) {
    this.#target = target;
    this.#logger = logger;
    this.#now = now;
    this.#protocol = target.negotiates ? 'as-needed' : target.protocol;
  }

  get protocol(): ProtocolChoice {
    return this.#protocol;
  }

  get request(): Size {
    const { bytes, atMs } = this.#learned ?? { bytes: MAX_REQUEST_BYTES, atMs: Infinity };
    const doublings = Math.max(0, Math.floor((this.#now() - atMs) / RELAX_INTERVAL_MS));
    return {
      samples: this.#target.queue.maxSamplesPerSend,
      bytes: Math.min(MAX_REQUEST_BYTES, bytes * 2 ** doublings),
    };
  }

  /** Records an uncompressed size that the target accepted after it refused a larger request for its size. */
  learnSize(bytes: number): void {
    if (this.request.bytes === MAX_REQUEST_BYTES)
      this.#logger.warn({ target: this.#target.name, bytes }, 'store refuses large requests; sending smaller requests');
    this.#learned = { bytes: Math.max(MIN_REQUEST_BYTES, bytes), atMs: this.#now() };
  }

  /** Records a size that passed at once after a larger request kept failing. Only once may be the end of an overload. */
  suspectSize(bytes: number): void {
    const before = this.#suspected;
    const atMs = this.#now();
    this.#suspected = { bytes, atMs };
    const isAgain = before !== undefined && atMs - before.atMs < 2 * RELAX_INTERVAL_MS;
    if (isAgain && Math.abs(Math.log2(bytes / before.bytes)) < 1) this.learnSize(bytes);
  }

  noteAccepted(tenant: string | undefined, body: Body): void {
    const other = this.accepted.find((each) => each.tenant !== tenant);
    this.accepted = [{ tenant, body, atMs: this.#now() }, ...(other === undefined ? [] : [other])];
  }

  fallBack(detail: string): void {
    if (this.#protocol === 'v1') return;
    this.#protocol = 'v1';
    const { name: target, negotiates } = this.#target;
    // The 415 in the detail of a target that negotiates comes from the Negotiator, and not from the store.
    if (negotiates) this.#logger.info({ target }, 'store does not take remote write 2.0, so it gets 1.0');
    else
      this.#logger.warn(
        { target, detail },
        'store does not support remote write 2.0; sending 1.0 until the next restart',
      );
  }

  /** Ends the fallback of a target that negotiates. */
  resumeV2(): void {
    this.#protocol = 'as-needed';
    this.#logger.info({ target: this.#target.name }, 'store takes remote write 2.0 now');
  }
}
