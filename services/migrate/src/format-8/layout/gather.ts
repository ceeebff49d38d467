// A log that 0.5.0 or an earlier release has created scatters the series of a sender without a replica label over its
// partitions. Today they go to the partition of their cluster. If they simply changed their partition, new samples
// would overtake undelivered ones, and rules would count each series in both places. So this does what
// `tandem topics renew` does: it lets dedup and forward finish the old layout, and starts the next one with copies.
import { CommandExit } from '@tandem/admin/command-exit';
import { labelsOfTenants } from '@tandem/dedup';
import { lastRecordBefore, type LogLayout, type LogRecord, type RepartitionedLog } from '@tandem/log';
import { readClusters } from '@tandem/pairs';
import { decodeSamplesHeaders, isBody, isUnpairedKey, singleClusterOf } from '@tandem/records';
import { inflate, split } from '@tandem/remote-write';
import { sleep } from '@tandem/runtime/time';
import { consumersOf, describeLag, drainedLayout, sealSamples } from '@tandem/topics';

import type { MigrationConfig, MigrationContext } from '../../step/step.ts';

export interface GatherOptions {
  /** Starts dedup and forward on a log, and returns the function that stops them. */
  readonly deliver: (log: RepartitionedLog) => Promise<() => Promise<void>>;
  /** Returns the age up to which rules read samples from the log. */
  readonly unsealedMs: () => number;
  /** The migration gives up if no consumer gets on for this long. */
  readonly stallMs?: number;
  readonly quietMs?: number;
}

const STALL_MS = 180_000;
/** A sender that dedup does not list is looked for in this much of the log's end, which is the rules' lookback. */
const RECENT_MS = 300_000;

/** Whether a sender without a replica label is known, or has samples that are recent or undelivered. */
export async function hasScatteredSenders(context: MigrationContext): Promise<boolean> {
  const { log, config, topic: nameOf, signal } = context;
  const { agents, senders } = await readClusters(log, nameOf('clusters'));
  if (agents.length > 0 || senders.some(({ cluster }) => cluster !== null)) return true;
  const consumers = await consumersOf(log, config);
  for (const topic of [nameOf('samples'), nameOf('deduped')]) {
    const groups = consumers.filter((consumer) => consumer.topic === topic).map(({ group }) => group);
    for (let partition = 0; partition < (await log.partitions(topic)); partition++) {
      const { start, end } = await log.bounds(topic, partition);
      const positions = await Promise.all(
        groups.map(async (group) => (await log.committed(group, topic, partition)) ?? start),
      );
      const last =
        topic === nameOf('deduped') ? await lastRecordBefore(log, { topic, partition, signal }, end, start) : undefined;
      const recent = last === undefined ? end : await log.offsetAt(topic, partition, last.timestampMs - RECENT_MS);
      const from = Math.max(start, Math.min(recent, ...positions));
      for await (const { records } of log.read({ topic, partition, from, until: end, signal }))
        if (records.some((record) => isScattered(record, config))) return true;
      signal.throwIfAborted();
    }
  }
  return false;
}

function isScattered({ key, value, headers }: LogRecord, { dedup, ingest }: MigrationConfig): boolean {
  if (key === null || value === null || !isBody(headers)) return false;
  if (!isUnpairedKey(key) || singleClusterOf(key) !== undefined) return false;
  const decoded = decodeSamplesHeaders(headers);
  if (!decoded.ok) return false;
  const { tenant, protocol, agent } = decoded.headers;
  if (agent !== undefined) return true;
  const options = { ...labelsOfTenants(dedup)(tenant), partitions: 1, maxGroups: Infinity };
  const parts = inflate(value, ingest.max_decoded_size, (data) =>
    split(protocol === '1.0' ? 'v1' : 'v2', data, options),
  );
  return parts.ok && parts.value.ok && parts.value.groups.some((group) => group.key.kind === 'single');
}

/**
 * Delivers what the log holds, and returns the next layout, whose topics are ready.
 *
 * @throws {CommandExit} 1 if a store takes no samples
 */
export async function gather(context: MigrationContext, options: GatherOptions): Promise<LogLayout> {
  const { driver, config, layout } = context;
  context.report('moving the series of senders without a replica label, for which the stores must get their backlog');
  const ended = new AbortController();
  const signal = AbortSignal.any([context.signal, ended.signal]);
  const report = (text: string): void => {
    // No ingest runs during a migration.
    if (!text.includes('ingestion')) context.report(text);
  };
  const change = { log: driver, config, layout, report, signal, ...(options.quietMs && { quietMs: options.quietMs }) };
  await sealSamples(change, true);
  try {
    const stop = await options.deliver(context.log);
    try {
      failOnStall(context, options.stallMs ?? STALL_MS, signal).catch((error: unknown) => ended.abort(error));
      const { partitions, spread } = layout;
      const unsealedMs = options.unsealedMs();
      return await drainedLayout({ ...change, partitions, spread, unsealedMs, checksAllUnpaired: true }, layout);
    } finally {
      await stop();
    }
  } catch (error) {
    await sealSamples(change, false);
    throw signal.aborted ? signal.reason : error;
  } finally {
    ended.abort();
  }
}

async function failOnStall({ log, config }: MigrationContext, stallMs: number, signal: AbortSignal): Promise<void> {
  const describe = async (): Promise<string> => (await describeLag(log, await consumersOf(log, config))).join('; ');
  for (let before = await describe(); ;) {
    await sleep(stallMs, signal);
    if (signal.aborted) return;
    const lag = await describe();
    if (lag !== '' && lag === before) {
      throw CommandExit.failed(
        `cannot migrate the log: it still waits for ${lag}. Nothing is lost. Bring the store back and run the ` +
          'migration again, or give up its backlog by leaving it out of forward.targets until the migration is done',
      );
    }
    before = lag;
  }
}
