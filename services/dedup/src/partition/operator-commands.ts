import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { clusterKey, type Command, COMMAND_KIND, commandRecord, HEADER } from '@tandem/records';

import type { OperatorCommand } from '../election/decide.ts';

/** A command in its stored and its parsed form. */
export interface ReceivedCommand {
  readonly stored: Command;
  readonly command: OperatorCommand;
}

/** Decodes a command, or returns an error message. */
export function readCommand(record: Pick<LogRecord, 'value' | 'headers'>): ReceivedCommand | string {
  const decoded = commandRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const stored = decoded.value;
  const { command: kind, replica } = stored;
  if (kind === 'release' || kind === 'retire' || kind === 'dismiss-pair' || kind === 'dismiss-agent')
    return { stored, command: { kind } };
  if (kind !== 'failover' && kind !== 'pin') return `unknown command ${JSON.stringify(kind)}`;
  if (replica === null || replica === '') return `command ${kind} names no replica`;
  return { stored, command: { kind, replica } };
}

/**
 * Encodes a command that only moves log time on. No cluster has an empty name, so it changes nothing,
 * and unlike an empty request it is valid in `heartbeats` too.
 */
export function sweepCommand(atMs: number): Pick<OutgoingRecord, 'key' | 'value' | 'headers'> {
  const { value, headers } = commandRecord.encode({
    id: 'sweep',
    tenant: '',
    cluster: '',
    command: 'release',
    replica: null,
    by: 'dedup',
    atMs,
    why: 'to sweep a partition that gets no records',
    outcome: null,
    epoch: null,
    sourcePartition: null,
    sourceOffset: null,
  });
  return { key: clusterKey('', ''), value, headers: { ...headers, [HEADER.kind]: COMMAND_KIND } };
}

export function isSweep({ cluster }: Command): boolean {
  return cluster === '';
}
