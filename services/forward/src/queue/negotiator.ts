import { compress, declaredLength, encode, type Protocol, takeHistograms, toV1 } from '@tandem/remote-write';

import type { WriteClient } from '../observer.ts';
import { ClassicSeries } from '../prepare/classic-series.ts';
import { recognize } from '../stores/answers.ts';
import type { Outcome, Request } from '../transport/transport.ts';
import { oneSampleOf } from './divide.ts';
import { readBody } from './piece.ts';
import type { TargetLimits } from './target-limits.ts';

/** A store that takes only 1.0 is asked again after this long, because it may have been upgraded. */
const ASK_AGAIN_MS = 600_000;
/** A limit or a missing answer says nothing about the protocol. */
const UNAVAILABLE: ReadonlySet<number | undefined> = new Set([undefined, 408, 429]);
/**
 * A store that takes these requests of 1.0 and fails those of 2.0 has no 2.0. No backend that fails every second or
 * third request does that, and one that fails at random does it once in 4,096 times at most.
 */
const PROOF_OF_V1: readonly Protocol[] = ['v1', 'v2', 'v2', 'v1', 'v1', 'v2', 'v2', 'v1', 'v1', 'v2', 'v2', 'v1'];
/** The store gets the sample of a proof several times, so a short outage is waited out first. */
const ATTEMPTS_BEFORE_SAMPLE = 5;

/**
 * Sends to a store whose entry names no protocol. The store gets samples in 2.0 only after it has answered an empty 2.0
 * request with the headers that count written samples, since a 1.0 receiver may answer 2xx and store nothing. Whenever
 * that is in doubt, a 2.0 request comes back with a 415, after which its sender converts it and sends it again.
 */
export class Negotiator implements WriteClient {
  readonly #client: WriteClient;
  readonly #limits: Pick<TargetLimits, 'protocol' | 'resumeV2'>;
  readonly #now: () => number;
  #isConfirmed = false;
  #askedAtMs = -Infinity;

  constructor(client: WriteClient, limits: Pick<TargetLimits, 'protocol' | 'resumeV2'>, now: () => number) {
    this.#client = client;
    this.#limits = limits;
    this.#now = now;
  }

  async send(request: Request): Promise<Outcome> {
    if (request.protocol === 'v2') return this.#sendV2(request);
    const outcome = await this.#client.send(request);
    const isDue = this.#limits.protocol === 'v1' && this.#now() - this.#askedAtMs >= ASK_AGAIN_MS;
    if (isDue && outcome.outcome === 'delivered') {
      this.#askedAtMs = this.#now();
      if (hasCounts(await this.#sendEmpty(request, 'v2'))) this.#limits.resumeV2();
    }
    return outcome;
  }

  async #sendV2(request: Request): Promise<Outcome> {
    if (!this.#isConfirmed) {
      const answer = await this.#sendEmpty(request, 'v2');
      if (answer.outcome === 'retry' && !(await this.#failsOnlyV2(request, answer))) return answer;
      if (!hasCounts(answer)) return this.#refusal(answer);
      this.#isConfirmed = true;
    }
    const outcome = await this.#client.send(request);
    if (outcome.outcome !== 'retry') return isFromV2(request, outcome) ? outcome : this.#refusal(outcome);
    if (!UNAVAILABLE.has(outcome.status)) this.#isConfirmed = false;
    return outcome;
  }

  /** Tells a store that fails because of the protocol from one that is down. Some fail every empty request. */
  async #failsOnlyV2(request: Request, { status }: Outcome): Promise<boolean> {
    if (UNAVAILABLE.has(status)) return false;
    if (await this.#takesOnly(compress(encode('v1', [])), request, status)) return true;
    const sample = (request.attempt ?? 0) >= ATTEMPTS_BEFORE_SAMPLE ? this.#sampleInV1(request) : undefined;
    return sample !== undefined && this.#takesOnly(sample, request, status);
  }

  async #takesOnly(bodyInV1: Uint8Array, request: Request, statusOfV2: number | undefined): Promise<boolean> {
    for (const protocol of PROOF_OF_V1) {
      const fits =
        protocol === 'v1'
          ? (await this.#client.send({ ...request, protocol, body: bodyInV1 })).outcome !== 'retry'
          : (await this.#sendEmpty(request, protocol)).status === statusOfV2;
      if (!fits) return false;
    }
    return true;
  }

  /** Returns the first sample of a request, as a store with 1.0 would get it. */
  #sampleInV1({ body, protocol }: Request): Uint8Array | undefined {
    const sample = oneSampleOf([{ body, protocol, samples: 1 }], 0, 'first');
    if (sample === undefined) return undefined;
    const converted = readBody(sample, (_protocol, data) => toV1(data));
    if (converted?.droppedHistograms === 0) return converted.block;
    const taken = readBody(sample, takeHistograms)?.taken ?? [];
    return new ClassicSeries(this.#now).convert('', taken, () => true)[0]?.body;
  }

  #sendEmpty(request: Request, protocol: Protocol): Promise<Outcome> {
    return this.#client.send({ ...request, protocol, body: compress(encode(protocol, [])) });
  }

  #refusal({ status }: Outcome): Outcome {
    this.#isConfirmed = false;
    this.#askedAtMs = this.#now();
    return { outcome: 'refused', status: 415, message: `the store answered ${status} to 2.0, and counted no samples` };
  }
}

function hasCounts(outcome: Outcome): boolean {
  return outcome.isPlain !== true && outcome.outcome !== 'retry' && outcome.written !== undefined;
}

/** Returns whether an answer shows that the store has read the request as 2.0. It may be another store than before. */
function isFromV2({ body }: Request, outcome: Outcome): boolean {
  if (outcome.isPlain === true || outcome.outcome === 'retry') return true;
  const { status, text = '', written } = outcome;
  if (status === 413 || recognize({ status, text, protocol: 'v2' }) !== undefined) return true;
  if (written === undefined) return false;
  return written.samples + written.histograms > 0 || declaredLength(body) === encode('v2', []).length;
}
