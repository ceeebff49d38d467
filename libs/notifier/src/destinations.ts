import { describeError } from '@tandem/runtime/errors';
import type { Instruments, Logger } from '@tandem/runtime/telemetry';
import { Backoff, type Clock, sleep } from '@tandem/runtime/time';

import { AlertSender, type SenderObserver } from './alert-sender.ts';
import type { Destination, Discovery } from './destination.ts';
import type { NOTIFIER_METRICS } from './metrics.ts';
import type { Notice } from './notices.ts';
import type { NotifierSettings } from './settings.ts';

const RETRY = { firstMs: 250, maxMs: 5000 };
const LOOK_AGAIN_MS = { found: 30_000, none: 2000 };

interface DestinationsOptions {
  readonly metrics: Instruments<typeof NOTIFIER_METRICS>;
  readonly logger: Pick<Logger, 'warn' | 'info'>;
  /** Wall clock. */
  readonly clock: Clock;
  /** When another instance last sent alerts, Unix ms. */
  readonly inheritedAtMs: number;
  readonly signal: AbortSignal;
}

interface Lane {
  readonly sender: AlertSender;
  readonly backoff: Backoff;
  /** Whether a round runs, or the pause after one that failed. */
  isBusy: boolean;
  isFailing: boolean;
}

interface Watch {
  /** It is undefined until the first look has ended. */
  found: readonly Destination[] | undefined;
  isFailing: boolean;
}

/** Finds the destinations and gives each its own rounds, so that one that is down or slow holds up no other. */
export class Destinations {
  readonly #options: DestinationsOptions;
  readonly #startedAtMs: number;
  readonly #lanes = new Map<string, Lane>();
  #watches = new Map<Discovery, Watch>();
  #replaced = new AbortController();
  /** The names that have a series in the gauge of failures. */
  #shown: ReadonlySet<string> = new Set();

  constructor(options: DestinationsOptions) {
    this.#options = options;
    this.#startedAtMs = options.clock.now();
  }

  /** It is undefined while the first look goes on. */
  get count(): number | undefined {
    return this.#isComplete() ? this.#lanes.size : undefined;
  }

  /** Replaces the discoveries. A destination that is found again remembers what it has been told. */
  follow(discoveries: readonly Discovery[]): void {
    this.#replaced.abort();
    this.#replaced = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, this.#replaced.signal]);
    this.#watches = new Map(discoveries.map((discovery) => [discovery, { found: undefined, isFailing: false }]));
    for (const [discovery, watch] of this.#watches) void this.#watch(discovery, watch, signal);
    this.#update();
  }

  /** Starts a round for each destination that is ready for one. */
  send(notices: readonly Notice[], settings: NotifierSettings): void {
    const { clock, signal } = this.#options;
    const nowMs = clock.now();
    for (const lane of this.#lanes.values()) {
      if (lane.isBusy) continue;
      lane.isBusy = true;
      void lane.sender.round(notices, settings, { nowMs, signal }).then((hasArrived) => {
        if (hasArrived) lane.backoff.reset();
        if (hasArrived) lane.isBusy = false;
        else void sleep(lane.backoff.next(), signal, clock).then(() => (lane.isBusy = false));
        if (lane.isFailing === !hasArrived || signal.aborted) return;
        lane.isFailing = !hasArrived;
        this.#showFailures();
      });
    }
  }

  async #watch(discovery: Discovery, watch: Watch, signal: AbortSignal): Promise<void> {
    const { logger, clock } = this.#options;
    do {
      try {
        watch.found = await discovery.find(signal);
        watch.isFailing = false;
      } catch (error) {
        const fields = { name: discovery.name, error: describeError(error) };
        if (!watch.isFailing && !signal.aborted) logger.warn(fields, 'cannot look up where to send alerts');
        watch.found ??= [];
        watch.isFailing = true;
      }
      if (!signal.aborted) this.#update();
    } while (
      await sleep(watch.found.length > 0 && !watch.isFailing ? LOOK_AGAIN_MS.found : LOOK_AGAIN_MS.none, signal, clock)
    );
    await discovery.close?.();
  }

  #isComplete(): boolean {
    return [...this.#watches.values()].every(({ found }) => found !== undefined);
  }

  #update(): void {
    const { clock, inheritedAtMs } = this.#options;
    const wanted = new Map<string, Destination>();
    for (const destination of [...this.#watches.values()].flatMap(({ found = [] }) => found)) {
      // Two entries may send different alerts to one address.
      let key = destination.name;
      while (wanted.has(key) && wanted.get(key)?.config !== destination.config) key += '+';
      wanted.set(key, destination);
    }
    if (this.#isComplete()) for (const key of this.#lanes.keys()) if (!wanted.has(key)) this.#lanes.delete(key);
    for (const [key, destination] of wanted) {
      const lane = this.#lanes.get(key);
      if (lane !== undefined) lane.sender.destination = destination;
      else {
        const isFirst = clock.now() - this.#startedAtMs < LOOK_AGAIN_MS.found;
        const times = { startedAtMs: isFirst ? this.#startedAtMs : clock.now(), inheritedAtMs };
        const sender = new AlertSender(destination, this.#observe(destination.name), times);
        this.#lanes.set(key, { sender, backoff: new Backoff(RETRY), isBusy: false, isFailing: false });
      }
    }
    this.#showFailures();
  }

  #observe(alertmanager: string): SenderObserver {
    const { metrics, logger } = this.#options;
    // A counter has to exist at 0 for rate() to see its first increment.
    for (const counter of [metrics.sent, metrics.errors]) counter.inc({ alertmanager }, 0);
    for (const reason of ['over', 'refused', 'expired']) metrics.dropped.inc({ alertmanager, reason }, 0);
    return {
      sent: (alerts) => metrics.sent.inc({ alertmanager }, alerts),
      failed: (alerts, error) => {
        metrics.errors.inc({ alertmanager }, alerts);
        logger.warn({ alertmanager, alerts, error: describeError(error) }, 'cannot send alerts, trying again');
      },
      dropped: (reason, alerts, problem) => {
        metrics.dropped.inc({ alertmanager, reason }, alerts);
        logger.warn({ alertmanager, reason, alerts, problem }, 'alerts have not reached a destination');
      },
    };
  }

  #showFailures(): void {
    const states = new Map<string, boolean>();
    for (const { sender, isFailing } of this.#lanes.values()) {
      states.set(sender.destination.name, isFailing || states.get(sender.destination.name) === true);
    }
    for (const [{ name }, { isFailing }] of this.#watches) if (isFailing) states.set(name, true);
    const { failing } = this.#options.metrics;
    for (const alertmanager of this.#shown) failing.remove({ alertmanager });
    for (const [alertmanager, isFailing] of states) failing.set({ alertmanager }, Number(isFailing));
    this.#shown = new Set(states.keys());
  }

  /** Removes the gauges, once the signal has ended the work. */
  close(): void {
    this.#lanes.clear();
    this.#watches.clear();
    this.#showFailures();
  }
}
