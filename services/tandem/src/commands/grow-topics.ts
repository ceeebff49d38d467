import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { type Log } from '@tandem/log';
import { createLogger } from '@tandem/runtime/telemetry';

import { openDriver } from '../compose/drivers.ts';
import { CommandExit } from '../config/command-exit.ts';
import { loadConfig } from '../config/load.ts';
import { type TandemConfig } from '../config/schema.ts';
import { durationFlag } from '../ha/duration-flag.ts';
import type { DrainOptions } from '../layout/drain.ts';
import { growPartitions } from '../layout/grow-partitions.ts';
import { openSamples } from '../layout/open-samples.ts';

/** Flags of `tandem topics grow` and `tandem topics renew`. */
export interface GrowTopicsFlags {
  /** Of `grow`. */
  readonly to?: string;
  readonly timeout?: string;
}

const DEFAULT_TIMEOUT_MS = 600_000;

/**
 * Gives the topics more partitions while everything runs.
 *
 * @returns 0
 * @throws {CommandExit} 1 when it was given up, and all is as it was
 */
export async function growTopics(args: readonly string[], flags: GrowTopicsFlags): Promise<number> {
  const partitions = Number(flags.to);
  if (flags.to === undefined || !Number.isInteger(partitions)) {
    throw new CommandExit(EXIT_CODES.usage, '--to: expected the number of partitions there are to be');
  }
  return withLog(args, flags, async (options) => {
    const layout = await growPartitions({ ...options, partitions });
    const what = layout === undefined ? ' already' : ': running processes begin anew by themselves';
    options.tell(`there are ${partitions} partitions${what}`);
  });
}

/**
 * Puts the list of spread clusters in force for all processes, at a moment at which nothing is under way.
 *
 * @returns 0
 * @throws {CommandExit} 1 when it was given up, and all is as it was
 */
export function renewTopics(args: readonly string[], flags: GrowTopicsFlags): Promise<number> {
  return withLog(args, flags, async (options) => {
    await growPartitions({ ...options, spread: options.config.stream.spread });
    options.tell('the list is in force: running processes begin anew by themselves');
  });
}

/** Takes from senders again. @returns 0 */
export function openTopics(args: readonly string[]): Promise<number> {
  return withLog(args, {}, async (options) => {
    await openSamples(options);
    options.tell('senders are taken from');
  });
}

/** Opens the log for a piece of work that ends with a signal, or when its time is over. */
async function withLog(
  args: readonly string[],
  { timeout }: Pick<GrowTopicsFlags, 'timeout'>,
  work: (options: DrainOptions) => Promise<void>,
): Promise<number> {
  const { config } = loadConfig(args);
  const timeoutMs = durationFlag('--timeout', timeout, '10m') ?? DEFAULT_TIMEOUT_MS;
  const ended = new AbortController();
  const abandoned = new AbortController();
  const giveUp = (why: string): void => ended.abort(new CommandExit(EXIT_CODES.failed, `given up: ${why}`));
  const onSignal = (): void => {
    if (ended.signal.aborted) abandoned.abort();
    else giveUp('told to stop');
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, onSignal);
  const timer = setTimeout(() => giveUp(`not everything was read within ${timeoutMs / 1000} s`), timeoutMs);
  const log = await open(config);
  try {
    await work({ log, config, tell: (text) => console.log(text), signal: ended.signal, abandoned: abandoned.signal });
    return EXIT_CODES.clean;
  } catch (error) {
    throw error instanceof RangeError ? new CommandExit(EXIT_CODES.usage, error.message) : error;
  } finally {
    clearTimeout(timer);
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, onSignal);
    await log.close();
  }
}

function open(config: TandemConfig): Promise<Log> {
  return openDriver(config, createLogger({ level: 'warn', format: config.log.format }));
}
