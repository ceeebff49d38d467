import { lastRecordBefore, type Log, restoreRecord } from '@tandem/log';

/** Tells the rules that the log may lack what came after the backup. It repeats the layout in whatever format it has. */
export async function markRestored(log: Log, layoutTopic: string): Promise<void> {
  const source = { topic: layoutTopic, partition: 0, signal: new AbortController().signal };
  const last = await lastRecordBefore(log, source, (await log.bounds(layoutTopic, 0)).end);
  await log.append([{ ...restoreRecord(layoutTopic, undefined), value: last?.value ?? null }]);
}
