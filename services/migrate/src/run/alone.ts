// No release tells a migration that it runs. But each of its services is a member of a consumer group, or keeps
// writing: samples, a report to `instances` every three seconds, or a heartbeat to `members`.
import { setTimeout as delay } from 'node:timers/promises';

import { CommandExit } from '@tandem/admin/command-exit';
import { endOffsets } from '@tandem/admin/read-topic';
import type { Log, ReadRequest, TopicId } from '@tandem/log';
import { isCommand, isSettings } from '@tandem/records';

import { latestRecords } from '../step/compacted.ts';
import type { MigrationContext } from '../step/step.ts';

export interface AloneOptions {
  /** Describes each consumer that the driver knows to be running, such as "process 4711". */
  readonly consumers: () => Promise<readonly string[]>;
  /** How long a process that still writes is waited for. */
  readonly waitMs: number;
  /** Replaces the times without a write after which all processes count as stopped. */
  readonly quietMs?: number;
}

/** No step writes to these, other than commands and settings to `samples`. */
const UNTOUCHED: readonly TopicId[] = ['samples', 'instances'];
const WATCHED: readonly TopicId[] = [...UNTOUCHED, 'members', 'alerts'];
const POLL_MS = 500;
/** An ingest of the first release shows itself only by its samples. On the embedded log, the conversion finds it. */
const KAFKA_QUIET_MS = 2000;
/** This covers two reports, and the longest pause between the heartbeats of alerts. */
const REPORTS_QUIET_MS = 7000;
/** An older report is that of a dead process, even if the clocks differ. */
const RECENT_MS = 60_000;
/** Kafka keeps a killed consumer in its group until its session has timed out. */
const SESSION_MS = 60_000;

/**
 * Waits until no process uses the log. Returns a check for the end of the migration that none has started since.
 *
 * @throws {CommandExit} 1 if a process runs
 */
export async function waitUntilAlone(context: MigrationContext, options: AloneOptions): Promise<() => Promise<void>> {
  const { report, signal } = context;
  const quietMs = options.quietMs ?? (await quietMsOf(context));
  const watched = await watchWrites(context, WATCHED);
  const startMs = performance.now();
  let writtenMs = startMs;
  let reported: string | undefined;
  for (;;) {
    const [consumer] = await options.consumers();
    const written = await watched();
    const nowMs = performance.now();
    if (written !== undefined) writtenMs = nowMs;
    const sign = written ?? (consumer && `${consumer} still reads it`);
    if (sign === undefined && nowMs - writtenMs >= quietMs) break;
    const graceMs = written === undefined && context.config.stream.driver === 'kafka' ? SESSION_MS : 0;
    const patienceMs = options.waitMs + graceMs + (written === undefined ? quietMs : 0);
    if (sign !== undefined && nowMs - startMs >= patienceMs) throw inUse(sign);
    if (sign !== undefined && reported === undefined) report(`waiting for all processes to stop: ${(reported = sign)}`);
    await delay(POLL_MS, undefined, { signal });
  }
  const untouched = await watchWrites(context, UNTOUCHED);
  return async () => {
    const written = await untouched();
    if (written !== undefined) throw inUse(written);
  };
}

function inUse(sign: string): CommandExit {
  return CommandExit.failed(
    `cannot migrate the log: it is in use (${sign}). Stop all processes of the earlier release, and try again`,
  );
}

/** A process that has stopped in order has deleted its key in `instances` or `members`. */
async function quietMsOf(context: MigrationContext): Promise<number> {
  for (const id of ['instances', 'members'] as const) {
    const partitions = (await context.hasTopic(id)) ? await context.log.partitions(context.topic(id)) : 0;
    for (let partition = 0; partition < partitions; partition++) {
      const from = await context.log.offsetAt(context.topic(id), partition, Date.now() - RECENT_MS);
      if ((await latestRecords(context, id, partition, from)).length > 0) return REPORTS_QUIET_MS;
    }
  }
  return context.config.stream.driver === 'kafka' ? KAFKA_QUIET_MS : 0;
}

/** Returns a function that names a topic which has got a record since its previous call. */
async function watchWrites(
  { log, topic: nameOf, hasTopic, signal }: MigrationContext,
  ids: readonly TopicId[],
): Promise<() => Promise<string | undefined>> {
  const seen = new Map<string, readonly number[]>();
  for (const id of ids) if (await hasTopic(id)) seen.set(nameOf(id), await endOffsets(log, nameOf(id)));
  return async () => {
    let written: string | undefined;
    for (const [topic, before] of seen) {
      const ends = await endOffsets(log, topic);
      seen.set(topic, ends);
      for (const [partition, until] of ends.entries()) {
        const from = before[partition] ?? until;
        if (from < until && (await hasRecordOfService(log, { topic, partition, from, until, signal })))
          written = `something still writes to ${topic}`;
      }
    }
    return written;
  };
}

/** The end also moves with a command or settings, and with the marker that aborts the transaction of a dead process. */
async function hasRecordOfService(log: Log, request: ReadRequest): Promise<boolean> {
  for await (const { records } of log.read(request))
    if (records.some(({ headers }) => !isCommand(headers) && !isSettings(headers))) return true;
  return false;
}
