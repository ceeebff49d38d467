import { compress, declaredLength, encode, type Protocol } from '@tandem/remote-write';

import type { WriteClient } from '../observer.ts';
import { recognize } from '../stores/answers.ts';
import type { Outcome, Request } from '../transport/transport.ts';
import type { TargetLimits } from './target-limits.ts';

/** A store that takes only 1.0 is asked again after this long, because it may have been upgraded. */
const ASK_AGAIN_MS = 600_000;
/** These statuses come from a limit or a proxy, and say nothing about the protocol. */
const UNAVAILABLE: ReadonlySet<number | undefined> = new Set([undefined, 408, 429, 502, 503, 504]);
/** A store with these answers has no 2.0. No backend that fails every second or third request gives them. */
const PROOF_OF_V1: readonly (readonly [protocol: Protocol, isTaken: boolean])[] = [
  ['v1', true],
  ['v1', true],
  ['v2', false],
  ['v2', false],
];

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

  /** Tells a store that fails because of the protocol from one that is down. */
  async #failsOnlyV2(request: Request, { status }: Outcome): Promise<boolean> {
    if (UNAVAILABLE.has(status)) return false;
    for (const [protocol, isTaken] of PROOF_OF_V1) {
      const answer = await this.#sendEmpty(request, protocol);
      if (isTaken ? answer.outcome === 'retry' : answer.status !== status) return false;
    }
    return true;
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
