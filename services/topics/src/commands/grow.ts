import { CommandExit } from '@tandem/admin/command-exit';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { type LogLayout, physicalTopicName, topicName } from '@tandem/log';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { growPartitions, openSamples } from '../layout/change-layout.ts';
import type { LayoutOptions } from '../layout/layout.ts';
import { unsealedMsOf } from '../layout/rules-reach.ts';
import type { Drivers, TopicsHost } from './host.ts';
import type { GROW, RENEW } from './parameters.ts';

const OPEN_TIMEOUT_MS = 600_000;

/**
 * Adds partitions to the topics while the services keep running.
 *
 * @throws {CommandExit} 1 if it was aborted, in which case nothing has changed
 */
export async function growTopics({ to, timeoutMs }: Arguments<typeof GROW>, host: TopicsHost): Promise<number> {
  const partitions = Number(to);
  if (to === undefined || !Number.isInteger(partitions)) {
    throw CommandExit.usage('--to: expected the new number of partitions');
  }
  return withLog(host.drivers(), timeoutMs, async (options) => {
    const layout = await growPartitions({ ...options, partitions });
    const suffix = layout === undefined ? ' already' : ': running processes restart automatically';
    options.report(`there are ${partitions} partitions${suffix}`);
    reportNewTopic(options, layout);
  });
}

/**
 * Drains the pipeline and then activates `stream.spread` for all processes.
 *
 * @throws {CommandExit} 1 if it was aborted, in which case nothing has changed
 */
export function renewTopics({ timeoutMs }: Arguments<typeof RENEW>, host: TopicsHost): Promise<number> {
  const drivers = host.drivers();
  const { config } = drivers;
  return withLog(drivers, timeoutMs, async (options) => {
    const unsealedMs = unsealedMsOf(config, (text) => console.error(text));
    const layout = await growPartitions({ ...options, spread: config.stream.spread, unsealedMs });
    options.report('the list is active: running processes restart automatically');
    reportNewTopic(options, layout);
  });
}

/** Each layout has topics of its own, and another program that reads the old one would just get nothing more. */
function reportNewTopic({ config, report }: LayoutOptions, layout: LogLayout | undefined): void {
  if (layout === undefined || config.stream.driver !== 'kafka') return;
  const deduped = topicName(config.stream.kafka.topic_prefix, 'deduped');
  const before = physicalTopicName(deduped, layout.past.at(-1)?.version ?? 0);
  report(`a program that reads ${before} must read ${physicalTopicName(deduped, layout.version)} from now on`);
  report('a Kafka topic in forward.targets keeps its name, and is meant for such programs');
}

/** Resumes ingestion after `grow` or `renew` was killed. */
export function openTopics(_args: unknown, host: TopicsHost): Promise<number> {
  return withLog(host.drivers(), OPEN_TIMEOUT_MS, async (options) => {
    await openSamples(options);
    options.report('ingestion has resumed');
  });
}

/** Runs `work` on the log, aborting it on a signal or timeout. A second signal also aborts the cleanup. */
async function withLog(
  { config, open }: Drivers,
  timeoutMs: number,
  work: (options: LayoutOptions) => Promise<void>,
): Promise<number> {
  const cancelled = new AbortController();
  const abandoned = new AbortController();
  const cancel = (reason: string): void => cancelled.abort(CommandExit.failed(`aborted: ${reason}`));
  const onSignal = (): void => {
    if (cancelled.signal.aborted) abandoned.abort();
    else cancel('received a stop signal');
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, onSignal);
  const timer = setTimeout(() => cancel(`the pipeline did not drain within ${timeoutMs / 1000} s`), timeoutMs);
  const log = await open();
  try {
    await work({
      log,
      config,
      report: (text) => console.log(text),
      signal: cancelled.signal,
      abandoned: abandoned.signal,
    });
    return EXIT_CODES.clean;
  } catch (error) {
    throw error instanceof RangeError ? CommandExit.usage(error.message) : error;
  } finally {
    clearTimeout(timer);
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, onSignal);
    await log.close();
  }
}
