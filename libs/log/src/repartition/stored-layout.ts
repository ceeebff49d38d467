// The topic `layout` has one key. Its value is JSON with the layout and the number of the log's format.
import { LogError } from '../log-error.ts';
import type { RecordReader } from '../log.ts';
import { readToBarrier } from '../read.ts';
import type { LogRecord, OutgoingRecord } from '../record.ts';
import { type TopicId, topicName } from '../topics.ts';
import type { LogLayout } from './layout.ts';

/** The only format of stored data that this version reads. `tandem migrate` takes earlier ones to it. */
export const FORMAT = 8;

/** The `layout` topic uses only this partition. */
export const LAYOUT_PARTITION = 0;
const KEY = new TextEncoder().encode('layout');

/** Releases before format 8 know no `format`. They refuse a layout because it has no `past` at its top. */
interface StoredLayout {
  readonly format?: number;
  readonly layout: LogLayout;
}

type Reader = Pick<RecordReader, 'read' | 'bounds'>;

/** Builds the record that activates a layout. */
export function layoutRecord(topic: string, layout: LogLayout): OutgoingRecord {
  const stored: StoredLayout = { format: FORMAT, layout };
  return { topic, partition: LAYOUT_PARTITION, key: KEY, value: new TextEncoder().encode(JSON.stringify(stored)) };
}

/** Returns the last record of the topic `layout`, in any format, or `undefined` if there is no record or no topic. */
export async function readLayoutRecord(log: Reader, topic: string): Promise<LogRecord | undefined> {
  const source = { topic, partition: LAYOUT_PARTITION, signal: new AbortController().signal };
  let last: LogRecord | undefined;
  try {
    const { start } = await log.bounds(topic, LAYOUT_PARTITION);
    await readToBarrier(log, source, start, (record) => (last = record));
  } catch (error) {
    if (!(error instanceof LogError && error.reason === 'unknown-topic')) throw error;
  }
  return last;
}

/**
 * Reads the active layout. Returns `undefined` if the log stores none.
 *
 * @param topic the full name of the `layout` topic
 * @throws {LogError} `unavailable`, `earlier-format` or `later-format`
 */
export async function readLayout(log: Reader, topic: string): Promise<LogLayout | undefined> {
  return decode(topic, (await readLayoutRecord(log, topic))?.value ?? null);
}

/** Every log has one of these, whether it serves a pipeline or only alerts. */
const WITNESSES: readonly TopicId[] = ['samples', 'clusters', 'silences'];

/**
 * Reads the active layout, and refuses a log that has topics without one. Returns `undefined` if there is no log yet.
 *
 * @param topics the topics to look for, if the caller may not see all
 * @throws {LogError} `unavailable`, `earlier-format` or `later-format`
 */
export async function requireLayout(
  log: Reader & Pick<RecordReader, 'partitions'>,
  prefix: string,
  topics: readonly string[] = WITNESSES.map((id) => topicName(prefix, id)),
): Promise<LogLayout | undefined> {
  const topic = topicName(prefix, 'layout');
  const layout = await readLayout(log, topic);
  if (layout !== undefined) return layout;
  const counts = await Promise.all(topics.filter((name) => name !== topic).map((name) => countPartitions(log, name)));
  if (counts.every((count) => count === 0)) return undefined;
  // Another process may have created the log meanwhile. It has stored the layout before any other topic.
  const created = await readLayout(log, topic);
  if (created === undefined) throw withoutLayoutError(topic);
  return created;
}

/** Returns 0 for a topic that does not exist. */
export async function countPartitions(log: Pick<RecordReader, 'partitions'>, topic: string): Promise<number> {
  try {
    return await log.partitions(topic);
  } catch (error) {
    if (error instanceof LogError && error.reason === 'unknown-topic') return 0;
    throw error;
  }
}

/**
 * Waits until the log stores another layout than `own`. That is an older one if the log was deleted and created again.
 * Returns `undefined` if the signal aborts first.
 */
export async function waitForOtherLayout(
  log: Reader,
  topic: string,
  own: LogLayout | undefined,
  signal: AbortSignal,
): Promise<LogLayout | undefined> {
  const { start, end } = await log.bounds(topic, LAYOUT_PARTITION);
  const request = { topic, partition: LAYOUT_PARTITION, from: start, failsPastEnd: true, signal };
  let last: LogRecord | undefined;
  for await (const { records, nextOffset } of log.read(request)) {
    last = records.at(-1) ?? last;
    // Past layouts are read first and may arrive in separate batches.
    const latest = nextOffset < end ? undefined : decode(topic, last?.value ?? null);
    if (latest !== undefined && JSON.stringify(latest) !== JSON.stringify(own)) return latest;
  }
  return undefined;
}

const MIGRATE = 'Stop all processes of Tandem, back the log up with "tandem log backup", and run "tandem migrate"';

export function earlierFormatError(where: string): LogError {
  return new LogError(
    'earlier-format',
    `cannot use the log: "${where}" has the format of an earlier release. ${MIGRATE}`,
  );
}

export function withoutLayoutError(topic: string): LogError {
  return new LogError(
    'earlier-format',
    `cannot use the log: "${topic}" names no format, so an earlier release has written it. ${MIGRATE}. ` +
      'If another tool has just created the topics, run "tandem topics create" instead',
  );
}

function decode(topic: string, value: Uint8Array | null): LogLayout | undefined {
  if (value === null) return undefined;
  const { format = 0, layout } = parse(topic, value);
  if (format < FORMAT) throw earlierFormatError(topic);
  if (format === FORMAT) return layout;
  const problem = `a later release has taken it to format ${format}, and this one reads format ${FORMAT}`;
  throw new LogError('later-format', `cannot use the log: ${problem}. Upgrade Tandem, or restore a backup`);
}

function parse(topic: string, value: Uint8Array): StoredLayout {
  try {
    return { ...(JSON.parse(new TextDecoder().decode(value)) as StoredLayout) };
  } catch (cause) {
    throw new LogError('misconfigured', `cannot read the layout: the last record of "${topic}" is not JSON`, { cause });
  }
}
