/** The most requests that one integration has in flight, and so the most connections that it uses. */
export const MAX_REQUESTS = 512;
/** The rest is kept for alert names that have no request in flight. */
const SHARED_REQUESTS = 448;

/** The notifications of one alert name. */
interface Lane {
  inFlight: number;
  readonly waiting: Set<() => void>;
}

/**
 * Bounds the requests of one integration, and shares them among alert names, so that one rule's storm holds up no other
 * rule's page. Each group waits at most once, which bounds the queue.
 */
export class SendSlots {
  /** From the oldest to the newest. */
  readonly #lanes = new Map<string, Lane>();
  #inFlight = 0;

  /** Runs the work once there is room. Returns `undefined` if the signal aborts before that. */
  async run<Result>(alertname: string, signal: AbortSignal, work: () => Promise<Result>): Promise<Result | undefined> {
    const lane = this.#lanes.get(alertname) ?? { inFlight: 0, waiting: new Set() };
    this.#lanes.set(alertname, lane);
    const hasSlot = !signal.aborted && (this.#take(lane) || (await waitIn(lane, signal)));
    try {
      return hasSlot ? await work() : undefined;
    } finally {
      if (hasSlot) this.#passOn(lane);
      if (lane.inFlight === 0 && lane.waiting.size === 0) this.#lanes.delete(alertname);
    }
  }

  #take(lane: Lane): boolean {
    if (this.#inFlight >= (lane.inFlight === 0 ? MAX_REQUESTS : SHARED_REQUESTS)) return false;
    lane.inFlight += 1;
    this.#inFlight += 1;
    return true;
  }

  /** A free slot goes to the name with the fewest requests in flight, and among those to the newest. */
  #passOn(from: Lane): void {
    from.inFlight -= 1;
    this.#inFlight -= 1;
    let next: Lane | undefined;
    for (const lane of this.#lanes.values()) {
      if (lane.waiting.size > 0 && lane.inFlight <= (next?.inFlight ?? Infinity)) next = lane;
    }
    if (next === undefined || !this.#take(next)) return;
    const [wake] = next.waiting;
    wake?.();
  }
}

function waitIn({ waiting }: Lane, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (hasSlot: boolean): void => {
      waiting.delete(wake);
      signal.removeEventListener('abort', giveUp);
      resolve(hasSlot);
    };
    const wake = (): void => end(true);
    const giveUp = (): void => end(false);
    waiting.add(wake);
    signal.addEventListener('abort', giveUp);
  });
}
