import { setTimeout as delay } from 'node:timers/promises';

import { endOffsets } from '@tandem/admin/read-topic';

import type { TopicsConfig } from '../config.ts';
import { consumersOf, describeLag, electorOf, hasRead, type LagLog, snapshotEndOffsets } from '../lag/consumer-lag.ts';
import { type LayoutOptions, retryWhileUnavailable, sealSamples, viewOf } from './layout.ts';
import { pauseIngestion } from './pause.ts';

const POLL_MS = 500;
/** Dedup commits ten times a second while it works, so it cannot look idle for this long. */
const QUIET_MS = 3000;

/**
 * If a follower stalls, an append that was in flight when `samples` was sealed can be acknowledged until the request
 * timeout. After that it fails and the sender still has the samples.
 */
function defaultQuietMs({ stream }: TopicsConfig): number {
  return stream.driver === 'kafka' ? Math.max(QUIET_MS, stream.kafka.request_timeout) : QUIET_MS;
}

/** Waits until all consumers have caught up and the log is idle. Returns a snapshot of the end offsets. */
export async function waitUntilDrained(options: LayoutOptions): Promise<string> {
  const { config, report, signal, quietMs = defaultQuietMs(options.config) } = options;
  const view = viewOf(options);
  const elector = electorOf(config);
  let reported = '';
  let ends = '';
  let sinceMs = performance.now();
  const stall = new StallDetector(2 * Math.min(quietMs, QUIET_MS));
  // By default this is 30 s, after which forward's own request to a store would have timed out.
  const storeStall = new StallDetector(10 * Math.min(quietMs, QUIET_MS));
  let failures = 0;
  const onUnavailable = (): void => {
    failures++;
  };
  const describeConsumers = async (): Promise<readonly string[]> => describeLag(view, await consumersOf(view, config));
  for (;;) {
    const failuresBefore = failures;
    const lagging = await retryWhileUnavailable(signal, describeConsumers, onUnavailable);
    const currentEnds = await retryWhileUnavailable(
      signal,
      () => snapshotEndOffsets(view, config.stream.kafka.topic_prefix),
      onUnavailable,
    );
    // An outage does not count as idle time, because it blocks writers.
    if (currentEnds !== ends || lagging.length > 0 || failures !== failuresBefore) sinceMs = performance.now();
    ends = currentEnds;
    if (performance.now() - sinceMs >= quietMs) return ends;
    // Failed transactions also move the end offsets, so a stall is detected from the elector's lag.
    const elections = lagging.filter((description) => description.includes(elector.topic));
    if (stall.isReached(elections.join())) await flushPendingElections(options, view);
    const stores = lagging.filter((description) => description.startsWith('forward'));
    if (storeStall.isReached(stores.join()) && stores.length > 0) {
      await pauseIngestion(options);
      sinceMs = performance.now();
      continue;
    }
    const waiting =
      lagging.length === 0
        ? 'all consumers have caught up; waiting for writes to stop'
        : `waiting for ${lagging.join('; ')}`;
    if (waiting !== reported) report(waiting);
    reported = waiting;
    await delay(Math.min(POLL_MS, quietMs), undefined, { signal });
  }
}

class StallDetector {
  readonly #timeMs: number;
  #seen = '';
  #sinceMs = 0;

  constructor(timeMs: number) {
    this.#timeMs = timeMs;
  }

  /** Returns true once per period in which `state` has not changed. */
  isReached(state: string): boolean {
    const nowMs = performance.now();
    const isReached = state === this.#seen && nowMs - this.#sinceMs >= this.#timeMs;
    if (state !== this.#seen || isReached) this.#sinceMs = nowMs;
    this.#seen = state;
    return isReached;
  }
}

const ELECTION_POLL_MS = 200;
/** Dedup retries within seconds. */
const OPEN_MS = 15_000;

/**
 * Unseals `samples` until pending elections of spread clusters have been written to it, then seals it again. Kafka
 * also rejects their barriers while the topic is sealed, which would stall the drain.
 *
 * @param view the log in the active layout
 */
async function flushPendingElections(options: LayoutOptions, view: LagLog): Promise<void> {
  const { config, report, signal } = options;
  const elector = electorOf(config);
  const due = await retryWhileUnavailable(signal, () => endOffsets(view, elector.topic));
  const hasCaughtUp = (): Promise<boolean> => retryWhileUnavailable(signal, () => hasRead(view, elector, due));
  if (await hasCaughtUp()) return;
  report('pending elections need the samples topic: ingestion resumes until they are written');
  await retryWhileUnavailable(signal, () => sealSamples(options, false));
  const untilMs = performance.now() + OPEN_MS;
  while (!(await hasCaughtUp()) && performance.now() < untilMs) await delay(ELECTION_POLL_MS, undefined, { signal });
  await retryWhileUnavailable(signal, () => sealSamples(options, true));
}
