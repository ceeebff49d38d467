import { LogError } from '../log-error.ts';
import { type RecordReader } from '../log.ts';
import { type OutgoingRecord } from '../record.ts';
import { readToBarrier } from '../view.ts';
import { type LogLayout } from './log-layout.ts';

const KEY = new TextEncoder().encode('layout');
/** The one partition of the topic `layout` that is used. */
export const LAYOUT_PARTITION = 0;

/** The record that puts a layout in force. */
export function layoutRecord(topic: string, layout: LogLayout): OutgoingRecord {
  return { topic, partition: LAYOUT_PARTITION, key: KEY, value: new TextEncoder().encode(JSON.stringify(layout)) };
}

/**
 * The layout in force; `undefined`: the topics are as they were created.
 *
 * @param topic full name of the topic `layout`
 * @throws {LogError} `unavailable`; `misconfigured` where a newer version has written it
 */
export async function readLayout(
  log: Pick<RecordReader, 'read' | 'bounds'>,
  topic: string,
): Promise<LogLayout | undefined> {
  const source = { topic, partition: LAYOUT_PARTITION, signal: new AbortController().signal };
  let layout: LogLayout | undefined;
  try {
    const { start } = await log.bounds(topic, LAYOUT_PARTITION);
    await readToBarrier(log, source, start, ({ value }) => {
      layout = decode(topic, value);
    });
  } catch (error) {
    // A log from before there were layouts, or a new one.
    if (error instanceof LogError && error.reason === 'unknown-topic') return undefined;
    throw error;
  }
  return layout;
}

/** Resolves when a newer layout than the one of a version is in force, or when the signal aborts. */
export async function layoutChange(
  log: Pick<RecordReader, 'read' | 'bounds'>,
  topic: string,
  { version, signal }: { readonly version: number; readonly signal: AbortSignal },
): Promise<LogLayout | undefined> {
  const { start } = await log.bounds(topic, LAYOUT_PARTITION);
  for await (const { records } of log.read({ topic, partition: LAYOUT_PARTITION, from: start, signal })) {
    // Those of before are read first, and may come in batches of their own.
    const newer = records.map(({ value }) => decode(topic, value)).findLast((one) => (one?.version ?? 0) > version);
    if (newer !== undefined) return newer;
  }
  return undefined;
}

function decode(topic: string, value: Uint8Array | null): LogLayout | undefined {
  if (value === null) return undefined;
  const read = JSON.parse(new TextDecoder().decode(value)) as Partial<LogLayout>;
  const { version, partitions, past, spread } = read;
  if (version !== undefined && partitions !== undefined && past !== undefined) {
    return { version, partitions, past, ...(spread === undefined ? {} : { spread }) };
  }
  throw new LogError('misconfigured', `cannot read the layout in "${topic}": a newer version has written it`);
}
