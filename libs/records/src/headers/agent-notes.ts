// A note tells a partition about a single agent when the partition has none of the samples in question.
import type { RecordHeaders } from '@tandem/log';

import { isBody } from './kinds.ts';
import { encodeSamplesHeaders, type SampleSpan } from './samples-headers.ts';
import { HEADER, headersOf, type HeaderValues, type KeyIn, keysIn, readHeader } from './values.ts';
import { encodeWatermark, isWatermark } from './watermark.ts';

export type AgentHeaders = HeaderValues<KeyIn<'agent'>>;

const CLOCK_KEYS = ['highTimestampMs', 'ownWatermarkMs', 'heldFromMs', 'behindMs', 'backlogEnds'] as const;
const OPTIONAL_KEYS = [...keysIn('agent'), ...CLOCK_KEYS];

export interface AgentNote extends AgentHeaders, HeaderValues<(typeof CLOCK_KEYS)[number]> {
  readonly tenant: string;
  readonly agent: string;
  readonly receivedAtMs: number;
}

/** The snappy block of a request without any series. */
const EMPTY_REQUEST = Uint8Array.of(0);

/**
 * Encodes what ingest or dedup tells a partition of `samples` about an agent. The record is a request without samples,
 * so dedup of any version reads it and passes no samples on.
 */
export function encodeSamplesNote(note: AgentNote): { readonly value: Uint8Array; readonly headers: RecordHeaders } {
  const headers = encodeSamplesHeaders({ ...note, protocol: '1.0', samples: 0, downTargets: [] });
  return { value: EMPTY_REQUEST, headers };
}

/** Checks whether a record of `samples` is an empty request that only moves log time on. */
export function isClockTick({
  headers,
  value,
}: {
  readonly headers: RecordHeaders;
  readonly value: Uint8Array | null;
}): boolean {
  const names = [HEADER.cluster, HEADER.agent, HEADER.overLimit];
  return value?.length === EMPTY_REQUEST.length && isBody(headers) && names.every((name) => !(name in headers));
}

/**
 * Encodes what dedup tells rollup about an agent when it has no samples to pass on. The record looks like a watermark,
 * so forward skips it.
 */
export function encodeDedupedNote(note: AgentNote, watermarkMs: number): RecordHeaders {
  return headersOf(note, ['tenant', 'receivedAtMs', ...OPTIONAL_KEYS], { ...encodeWatermark(watermarkMs) });
}

/** Returns `undefined` for any other record of `deduped`. */
export function readDedupedNote(headers: RecordHeaders): AgentNote | undefined {
  if (!isWatermark(headers)) return undefined;
  const agent = readHeader(headers, 'agent');
  const tenant = readHeader(headers, 'tenant');
  const receivedAtMs = readHeader(headers, 'receivedAtMs');
  if (agent === undefined || tenant === undefined || receivedAtMs === undefined) return undefined;
  const optional: AgentHeaders = Object.fromEntries(OPTIONAL_KEYS.map((key) => [key, readHeader(headers, key)]));
  return { ...optional, tenant, agent, receivedAtMs };
}

/** Returns the span of an agent's whole request, unless that has only stale markers. */
export function requestSpanOf({ agentFromMs, agentUntilMs }: AgentHeaders): SampleSpan | undefined {
  if (agentFromMs === undefined || agentUntilMs === undefined) return undefined;
  return { minTimestampMs: agentFromMs, maxTimestampMs: agentUntilMs };
}
