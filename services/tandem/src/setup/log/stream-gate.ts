import { defined } from '@tandem/admin/defined';
import { describeDifferences, describeMismatches } from '@tandem/admin/log/topic-problems';
import { type Log, LogError, type LogRecord, partitionOf, type TopicDifference, type TopicSettings } from '@tandem/log';
import { HEADER, shardRecord } from '@tandem/records';
import { TandemError } from '@tandem/runtime/errors';
import type { Component } from '@tandem/runtime/lifecycle';
import type { Logger } from '@tandem/runtime/telemetry';
import { MAX_TIMER_MS, sleep } from '@tandem/runtime/time';

export interface StreamGateOptions {
  readonly log: Pick<Log, 'ping' | 'createTopics' | 'checkTopics' | 'bounds' | 'partitions' | 'read'>;
  readonly topics: readonly TopicSettings[];
  /** The full name of the `clusters` topic. If set, the partitioning of its records is checked. */
  readonly clustersTopic?: string;
  /** Set for the embedded log, whose topics are created on startup. */
  readonly createTopics: boolean;
  /** Set for a process that works without the log. It takes missing topics for an outage. */
  readonly awaitsTopics?: boolean;
  readonly logger: Logger;
}

type LogCheck = (signal: AbortSignal) => Promise<void>;

const RETRY_MS = 1000;
/** An unchanged error is logged again after this many attempts, which is at most twice a minute. */
const REMIND_ATTEMPTS = 30;

/**
 * Blocks startup until the log is reachable and its topics have the right settings. During an outage the process stays
 * up, is not ready and responds with 503. A topic setting that Tandem cannot run with is fatal, and any other that
 * differs is logged.
 */
export function streamGate(options: StreamGateOptions): Component {
  return logGate('stream', options.logger, (signal) => checkLog(options, signal));
}

/** Blocks startup until a check has passed. It is repeated while the log is unavailable, and other errors are fatal. */
export function logGate(name: string, logger: Logger, check: LogCheck): Component {
  return {
    name,
    startDeadlineMs: MAX_TIMER_MS,
    start: (signal) => waitForLog(check, logger, signal),
    stop: () => undefined,
  };
}

/** Lifts the start deadline of a component that uses the log, which may fail again after the gate has passed. */
export function behindGate(component: Component): Component {
  return {
    name: component.name,
    startDeadlineMs: MAX_TIMER_MS,
    start: (signal) => component.start(signal),
    stop: () => component.stop(),
    ...defined({ stopDeadlineMs: component.stopDeadlineMs }),
  };
}

async function waitForLog(check: LogCheck, logger: Logger, signal: AbortSignal): Promise<void> {
  let logged: string | undefined;
  for (let attempt = 0; !signal.aborted; attempt++) {
    try {
      await check(signal);
      return;
    } catch (error) {
      if (!(error instanceof LogError) || !error.retryable) throw error;
      if (error.message !== logged || attempt % REMIND_ATTEMPTS === 0) {
        logger.warn({ error }, 'waiting for the log');
      }
      logged = error.message;
      await sleep(RETRY_MS, signal);
    }
  }
}

async function checkLog(options: StreamGateOptions, signal: AbortSignal): Promise<void> {
  const { log, topics, createTopics } = options;
  await log.ping();
  if (createTopics) await log.createTopics(topics);
  const differences: TopicDifference[] = [];
  const mismatches = await log.checkTopics(topics, (difference) => differences.push(difference));
  if (mismatches.length > 0) {
    const message = `cannot use the topics: ${describeMismatches(mismatches)}`;
    const isAwaited = options.awaitsTopics === true && mismatches.every(({ actual }) => actual === 'missing');
    throw isAwaited ? new LogError('unavailable', message) : new TandemError('TANDEM_LOG_MISCONFIGURED', message);
  }
  for (const { problem, remedy } of describeDifferences(differences, createTopics ? 'embedded' : 'kafka'))
    options.logger.warn({ remedy }, problem);
  // Only Tandem can change the topics of an embedded log.
  if (!createTopics) await checkPartitioning(options, signal);
}

/**
 * If all topics and `stream.partitions` of a log without a stored layout were grown by hand, the settings match but
 * cluster state is misplaced.
 */
async function checkPartitioning({ log, clustersTopic: topic }: StreamGateOptions, signal: AbortSignal): Promise<void> {
  const misplaced = topic === undefined ? undefined : await misplacedCluster(log, topic, signal);
  if (misplaced === undefined) return;
  const remedy =
    'partitions were added without "tandem topics grow"; set stream.partitions back to what it was, or else start a new log (stream.kafka.topic_prefix)';
  throw new TandemError('TANDEM_LOG_MISCONFIGURED', `cannot use the topics: ${misplaced}: ${remedy}`);
}

/**
 * The number of records checked at the start of each partition. Stale clusters are among them, because active clusters
 * are rewritten every few seconds and compaction keeps one record per cluster.
 */
const MAX_CHECKED_RECORDS = 10_000;

/**
 * Describes the first cluster whose state is not in the partition that its key maps to. This happens when partitions
 * were added directly in Kafka, which remaps keys but leaves their state behind.
 *
 * @throws {LogError}
 */
async function misplacedCluster(
  log: StreamGateOptions['log'],
  topic: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const partitions = await log.partitions(topic);
  for (let partition = 0; partition < partitions; partition++) {
    const { start, end } = await log.bounds(topic, partition);
    const until = Math.min(end, start + MAX_CHECKED_RECORDS);
    for await (const { records } of log.read({ topic, partition, from: start, until, signal })) {
      for (const { key } of records.filter(isClusterRecord)) {
        if (key === null) continue;
        const expected = partitionOf(key, partitions);
        if (expected === partition) continue;
        const name = JSON.stringify(Buffer.from(key).toString());
        return `${topic}: cluster ${name} is stored in partition ${partition}, but with ${partitions} partitions its records go to ${expected}`;
      }
    }
  }
  return undefined;
}

/** Only the records of clusters and shards are partitioned by their key. */
function isClusterRecord({ headers, value }: LogRecord): boolean {
  return value !== null && (!(HEADER.kind in headers) || shardRecord.is(headers));
}
