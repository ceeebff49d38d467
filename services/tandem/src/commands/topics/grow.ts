import { CommandExit } from '@tandem/admin/command-exit';
import { durationFlag } from '@tandem/admin/command/flags';
import type { Log } from '@tandem/log';
import { type PlannedGroup, reachOf } from '@tandem/rollup/engine';
import { readRules } from '@tandem/rollup/setup';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { createLogger, NO_LOGGER } from '@tandem/runtime/telemetry';

import { growPartitions, openSamples } from '../../operations/repartition/change-layout.ts';
import type { LayoutOptions } from '../../operations/repartition/layout.ts';
import { loadConfig } from '../../setup/config/load.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { openDriver } from '../../setup/log/drivers.ts';

interface GrowTopicsFlags {
  /** Only `grow` takes this flag. */
  readonly to?: string;
  readonly timeout?: string;
}

const DEFAULT_TIMEOUT_MS = 600_000;

/**
 * Adds partitions to the topics while the services keep running.
 *
 * @throws {CommandExit} 1 if it was aborted, in which case nothing has changed
 */
export async function growTopics(args: readonly string[], flags: GrowTopicsFlags): Promise<number> {
  const partitions = Number(flags.to);
  if (flags.to === undefined || !Number.isInteger(partitions)) {
    throw CommandExit.usage('--to: expected the new number of partitions');
  }
  return withLog(args, flags, async (options) => {
    const layout = await growPartitions({ ...options, partitions });
    const suffix = layout === undefined ? ' already' : ': running processes restart automatically';
    options.report(`there are ${partitions} partitions${suffix}`);
  });
}

/**
 * Drains the pipeline and then activates `stream.spread` for all processes.
 *
 * @throws {CommandExit} 1 if it was aborted, in which case nothing has changed
 */
export function renewTopics(args: readonly string[], flags: GrowTopicsFlags): Promise<number> {
  return withLog(args, flags, async (options) => {
    const { config } = options;
    await growPartitions({ ...options, spread: config.stream.spread, unsealedMs: unsealedMsOf(config) });
    options.report('the list is active: running processes restart automatically');
  });
}

/** Returns the age up to which samples of long windows may be in no part yet. A gap there would last for weeks. */
function unsealedMsOf(config: TandemConfig): number {
  const reaches = groupsOf(config).map(({ group, leaves }) => {
    const reachMs = reachOf(leaves.filter(({ long }) => long !== undefined));
    return reachMs === 0 ? 0 : reachMs + group.intervalMs + group.queryOffsetMs + config.dedup.watermark_delay;
  });
  return Math.max(0, ...reaches);
}

/** The command may run where the rule files are not, so unreadable ones do not stop it. */
function groupsOf(config: TandemConfig): readonly PlannedGroup[] {
  try {
    return readRules(config, NO_LOGGER).groups;
  } catch (error) {
    if (!(error instanceof CommandExit)) throw error;
    console.error(`cannot read the rules, so long windows may lose up to an hour of moved clusters: ${error.message}`);
    return [];
  }
}

/** Resumes ingestion after `grow` or `renew` was killed. */
export function openTopics(args: readonly string[]): Promise<number> {
  return withLog(args, {}, async (options) => {
    await openSamples(options);
    options.report('ingestion has resumed');
  });
}

/** Runs `work` on the log, aborting it on a signal or timeout. A second signal also aborts the cleanup. */
async function withLog(
  args: readonly string[],
  { timeout }: Pick<GrowTopicsFlags, 'timeout'>,
  work: (options: LayoutOptions) => Promise<void>,
): Promise<number> {
  const { config } = loadConfig(args);
  const timeoutMs = durationFlag('--timeout', timeout, '10m') ?? DEFAULT_TIMEOUT_MS;
  const cancelled = new AbortController();
  const abandoned = new AbortController();
  const cancel = (reason: string): void => cancelled.abort(CommandExit.failed(`aborted: ${reason}`));
  const onSignal = (): void => {
    if (cancelled.signal.aborted) abandoned.abort();
    else cancel('received a stop signal');
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, onSignal);
  const timer = setTimeout(() => cancel(`the pipeline did not drain within ${timeoutMs / 1000} s`), timeoutMs);
  const log = await open(config);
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

function open(config: TandemConfig): Promise<Log> {
  return openDriver(config, createLogger({ level: 'warn', format: config.log.format }));
}
