import type { OutgoingRecord } from '@tandem/log';
import { type Replay, replayRecord } from '@tandem/records';

import { readReplays } from '../replay-records.ts';
import type { ResendContext } from './resender.ts';

export function stateRecord({ settings }: ResendContext, state: Replay): OutgoingRecord {
  return { topic: settings.topics.rejects, partition: 0, key: null, ...replayRecord.encode(state) };
}

/** Returns the latest replay of a command, unless it has finished. */
export async function findUnfinished(context: ResendContext, command: string): Promise<Replay | undefined> {
  const { log, settings, signal } = context;
  let latest: Replay | undefined;
  for (const replay of await readReplays(log, settings.topics.rejects, signal)) {
    if (replay.command !== command) continue;
    const earlier: Replay['positions'] = latest?.id === replay.id ? latest.positions : {};
    latest = { ...replay, positions: { ...earlier, ...replay.positions } };
  }
  return latest?.finished === true ? undefined : latest;
}
