// Rollup evaluates no rules while ingestion is paused. `topics grow` and `renew` therefore let forward deliver the
// stores' backlog first, and pause only then.
import { setTimeout as delay } from 'node:timers/promises';

import { endOffsets } from '@tandem/admin/read-topic';
import { topicName } from '@tandem/log';

import { type Consumer, consumersOf, hasRead, type LagLog, partitionLag } from '../lag/consumer-lag.ts';
import { type LayoutOptions, retryWhileUnavailable, sealSamples, viewOf } from './layout.ts';

const POLL_MS = 500;

/** What forward had yet to send to one store from one topic, at some moment. */
interface Backlog {
  readonly consumer: Consumer;
  readonly ends: readonly number[];
  readonly records: number;
}

/** Waits until forward's backlog is gone or no longer shrinks, and then seals `samples`, so that senders get 503. */
export async function pauseIngestion(options: LayoutOptions): Promise<void> {
  await waitForStores(options);
  await retryWhileUnavailable(options.signal, () => sealSamples(options, true));
  options.report('ingestion is paused: senders buffer their samples');
}

/**
 * Waits until the stores have their present backlog, and repeats that for as long as the next backlog is smaller. A
 * store that is down never gets through the first round. One that is too slow for the senders does, and only a pause
 * lets it catch up.
 */
async function waitForStores(options: LayoutOptions): Promise<void> {
  const { config, signal } = options;
  const view = viewOf(options);
  let before = Infinity;
  let reported = '';
  for (;;) {
    let backlogs = await retryWhileUnavailable(signal, () => readBacklogs(view, options));
    const records = backlogs.reduce((sum, backlog) => sum + backlog.records, 0);
    if (records === 0 || records >= before) return;
    before = records;
    const isPaused = (): Promise<boolean> => view.isSealed(topicName(config.stream.kafka.topic_prefix, 'samples'));
    if (await retryWhileUnavailable(signal, isPaused))
      await retryWhileUnavailable(signal, () => sealSamples(options, false));
    while (backlogs.length > 0) {
      const names = [...new Set(backlogs.map(({ consumer }) => consumer.name))].join(', ');
      if (names !== reported) options.report(`ingestion goes on while waiting for ${names}`);
      reported = names;
      await delay(Math.min(POLL_MS, options.quietMs ?? POLL_MS), undefined, { signal });
      backlogs = await withoutDelivered(view, backlogs, signal);
    }
  }
}

async function readBacklogs(view: LagLog, { config }: LayoutOptions): Promise<readonly Backlog[]> {
  const ofStores = (await consumersOf(view, config)).filter(({ target }) => target !== undefined);
  const backlogs = ofStores.map(async (consumer): Promise<Backlog> => {
    const { topic } = consumer;
    const ends = await endOffsets(view, topic);
    const lags = await Promise.all(
      ends.map((until, partition) => partitionLag(view, consumer, { topic, partition, until })),
    );
    return { consumer, ends, records: lags.reduce((sum, lag) => sum + lag.records, 0) };
  });
  return (await Promise.all(backlogs)).filter(({ records }) => records > 0);
}

async function withoutDelivered(
  view: LagLog,
  backlogs: readonly Backlog[],
  signal: AbortSignal,
): Promise<readonly Backlog[]> {
  const check = (): Promise<boolean[]> =>
    Promise.all(backlogs.map(({ consumer, ends }) => hasRead(view, consumer, ends)));
  const isDelivered = await retryWhileUnavailable(signal, check);
  return backlogs.filter((_, at) => isDelivered[at] !== true);
}
