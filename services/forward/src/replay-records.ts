// The state of replays lives in `rejects`, which forward may write to, and which lasts as long as Kafka keeps a group's
// offsets.
import { readToBarrier, type RecordReader } from '@tandem/log';
import { type Replay, replayRecord } from '@tandem/records';

type Command = readonly [target: string, range: string, tenant?: string | null, cluster?: string | null];

/** Returns the text by which a replay is found again when the same is asked for. */
export function commandOf(...command: Command): string {
  return JSON.stringify(command);
}

/** Returns the name of a replay's target, and whether it is for all tenants and clusters. */
export function scopeOf({ command }: Replay): { readonly target: string; readonly isWhole: boolean } {
  const [target, , tenant, cluster] = JSON.parse(command) as Command;
  return { target, isWhole: (tenant ?? cluster ?? null) === null };
}

/** Returns all records of replays, oldest first. @throws {LogError} */
export async function readReplays(log: RecordReader, topic: string, signal: AbortSignal): Promise<readonly Replay[]> {
  const replays: Replay[] = [];
  await readToBarrier(log, { topic, partition: 0, signal }, 0, (record) => {
    const decoded = replayRecord.is(record.headers) ? replayRecord.decode(record) : undefined;
    if (decoded?.ok === true) replays.push(decoded.value);
  });
  signal.throwIfAborted();
  return replays;
}
