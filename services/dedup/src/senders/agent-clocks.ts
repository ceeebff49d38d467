// Every partition keeps a clock for every single agent, which follows its whole requests (README.md, "Single agents").
import type { LogRecord } from '@tandem/log';
import type { AgentNote, SamplesHeaders } from '@tandem/records';

import { type OutputOptions, writeAgentNote, writeWatermark } from '../output/deduped-output.ts';
import type { Transaction } from '../output/transaction.ts';
import { tableKeyOf } from '../replica-record.ts';

/** Returns what a record of `samples` says about a single agent, if anything. */
export function agentNoteIn({
  tenant,
  agent,
  receivedAtMs,
  agentNews,
  agentIsListed,
  agentFromMs,
  agentUntilMs,
}: SamplesHeaders): AgentNote | undefined {
  if (agent === undefined) return undefined;
  const hasSpan = agentFromMs !== undefined && agentUntilMs !== undefined;
  return {
    tenant,
    agent,
    receivedAtMs,
    ...(agentNews && { agentNews }),
    ...(agentIsListed && { agentIsListed }),
    ...(hasSpan && { agentFromMs, agentUntilMs }),
  };
}

/** Begins or ends a clock. Call this before the record's samples are emitted. */
export function beforeSamples(
  options: OutputOptions,
  record: LogRecord,
  note: AgentNote,
  transaction: Transaction,
): void {
  const { watermark } = options.state;
  const key = tableKeyOf(record.key);
  // Its first request reaches every partition at once, so the rules can begin with its first samples.
  const firstMs = note.agentFromMs === undefined ? undefined : watermark.beginAt(note.agentFromMs);
  if (firstMs !== undefined) writeWatermark(options, transaction, firstMs);
  if (note.agentNews === 'up') watermark.expect(key, note.agent);
  if (note.agentNews !== 'ended' && note.agentNews !== 'retired') return;
  watermark.endClock(key, note.agent);
  writeAgentNote(options, transaction, key, note);
}

/** Moves the clock if no output has: the partition had no samples of the request, or they were repeats, or they wait. */
export function afterSamples(
  options: OutputOptions,
  record: LogRecord,
  note: AgentNote,
  transaction: Transaction,
): void {
  const { watermark, clockedOffset } = options.state;
  const key = tableKeyOf(record.key);
  if (note.agentUntilMs === undefined || clockedOffset === record.offset || !watermark.hasClock(key, note.agent))
    return;
  writeAgentNote(options, transaction, key, note);
}
