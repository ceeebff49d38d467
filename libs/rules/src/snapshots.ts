import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { labelsFromTexts, labelsToTexts } from '@tandem/promql';
import { type AlertSnapshot, alertSnapshotRecord, HEADER, headersOf, readHeader } from '@tandem/records';
import { compress, inflate } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

import type { Alert, RuleAlerts, Snapshot } from './alerts/alert.ts';
import { ALERTS_LEFT_OUT } from './budget/alert-sizes.ts';
import { ReadBack, type ReadLimit } from './budget/read-back.ts';

export { type Alert, isActive, type RuleAlerts, type Snapshot, stateOf } from './alerts/alert.ts';
export { ALERTS_LEFT_OUT, bytesOfAlert, bytesOfAlerts, bytesOfSnapshot } from './budget/alert-sizes.ts';

type EncodedRule = AlertSnapshot['rules'][number];
type EncodedAlert = EncodedRule['alerts'][number];

/** A piece stays well below the limit of a record, even if it cannot be compressed. */
const PIECE_BYTES = 400_000;
const MAX_DECODED_BYTES = 8 * 2 ** 20;

/** The kind of a snapshot of one cluster's lane. */
const CLUSTER_KIND = 'cluster-alerts';
const SUMMARY = 'all';

const encoder = new TextEncoder();

/** Whether a record of `rollups` is a piece of a snapshot. */
export function isSnapshot({ headers }: Pick<LogRecord, 'headers'>): boolean {
  return alertSnapshotRecord.is(headers) || headers[HEADER.kind] === CLUSTER_KIND;
}

export function isSummary({ headers }: Pick<LogRecord, 'headers'>): boolean {
  return headers[HEADER.lanes] === SUMMARY;
}

/** Encodes a snapshot into as many records as it needs. Their key is the group's id. */
export function encodeSnapshot(
  snapshot: Snapshot,
  { group, topic, partition }: { readonly group: string; readonly topic: string; readonly partition: number },
): readonly OutgoingRecord[] {
  const pieces = piecesOf(snapshot.rules);
  const key = encoder.encode(group);
  const { cluster, dueAtMs, timeMs } = snapshot;
  const own = {
    ...(cluster !== undefined && { [HEADER.kind]: CLUSTER_KIND, [HEADER.cluster]: cluster }),
    ...(snapshot.isSummary === true && { [HEADER.lanes]: SUMMARY }),
  };
  return pieces.map((rules, piece) => {
    const { value, headers } = alertSnapshotRecord.encode({ ...snapshot, piece, pieces: pieces.length, rules });
    return {
      topic,
      partition,
      key,
      value: compress(value),
      headers: { ...headers, ...own, ...headersOf({ dueAtMs, maxTimestampMs: timeMs }) },
    };
  });
}

function piecesOf(rules: readonly RuleAlerts[]): readonly (readonly EncodedRule[])[] {
  const pieces: EncodedRule[][] = [[]];
  let bytes = 0;
  for (const { labels, alerts: all, ...rest } of rules) {
    const rule = { ...rest, labels: labelsToTexts(labels) };
    let alerts: EncodedAlert[] = [];
    pieces.at(-1)?.push({ ...rule, alerts });
    bytes += sizeOf([rule.name, rule.key, rule.expression, rule.error, ...rule.labels]);
    for (const alert of all.map(encodeAlert)) {
      const size = sizeOf(alert.labels) + sizeOf(alert.annotations);
      if (bytes + size > PIECE_BYTES) {
        alerts = [];
        pieces.push([{ ...rule, alerts }]);
        bytes = 0;
      }
      alerts.push(alert);
      bytes += size;
    }
  }
  return pieces;
}

/** A UTF-16 unit takes up to three bytes. */
function sizeOf(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + text.length * 3 + 3, 20);
}

function encodeAlert(alert: Alert): EncodedAlert {
  return {
    labels: labelsToTexts(alert.labels),
    annotations: labelsToTexts(alert.annotations),
    value: alert.value,
    activeAtMs: alert.activeAtMs,
    firedAtMs: alert.firedAtMs ?? null,
    resolvedAtMs: alert.resolvedAtMs ?? null,
    keepFiringSinceMs: alert.keepFiringSinceMs ?? null,
  };
}

function decodeAlert(alert: EncodedAlert): Alert {
  return {
    labels: labelsFromTexts(alert.labels),
    annotations: labelsFromTexts(alert.annotations),
    value: alert.value,
    activeAtMs: alert.activeAtMs,
    firedAtMs: alert.firedAtMs ?? undefined,
    resolvedAtMs: alert.resolvedAtMs ?? undefined,
    keepFiringSinceMs: alert.keepFiringSinceMs ?? undefined,
  };
}

/** Joins the pieces of the snapshots in one partition of `rollups`. */
export class SnapshotDecoder {
  readonly #unreadable: (problem: string) => void;
  readonly #limit: ReadLimit | undefined;
  readonly #rules = new Map<string, RuleAlerts>();
  readonly #alerts = new Map<string, ReadBack>();
  #nextPiece = 0;

  /** @param limit a rule loses its alerts beyond it, and has an error, so that they do not resolve */
  constructor(unreadable: (problem: string) => void, limit?: ReadLimit) {
    this.#limit = limit;
    this.#unreadable = unreadable;
  }

  /** Takes any record, and returns the snapshot that it completes. One whose first piece was not read is left out. */
  add(record: Pick<LogRecord, 'value' | 'headers'>): Snapshot | undefined {
    if (!isSnapshot(record)) return undefined;
    const decoded = this.#decode(record);
    if (decoded?.piece === 0) this.#forget();
    else if (decoded?.piece !== this.#nextPiece) {
      this.#nextPiece = 0;
      return undefined;
    }
    const { tenant, file, group, timeMs, intervalMs, isFinal, piece, pieces, rules } = decoded;
    for (const rule of rules) this.#addRule(rule, tenant);
    this.#nextPiece = (piece + 1) % pieces;
    if (this.#nextPiece > 0) return undefined;
    const { headers } = record;
    const joined = [...this.#rules.values()];
    this.#forget();
    return {
      tenant,
      file,
      group,
      timeMs,
      dueAtMs: readHeader(headers, 'dueAtMs'),
      intervalMs,
      isFinal,
      rules: joined,
      ...(headers[HEADER.kind] === CLUSTER_KIND && { cluster: headers[HEADER.cluster] ?? '' }),
      ...(isSummary(record) && { isSummary: true }),
    };
  }

  #addRule({ name, key, expression, labels, error, alerts }: EncodedRule, tenant: string): void {
    const read = entryOf(this.#alerts, key, () => new ReadBack(tenant, this.#limit));
    for (const alert of alerts) read.add(decodeAlert(alert));
    const problem = read.isComplete ? error : error || ALERTS_LEFT_OUT;
    this.#rules.set(key, {
      name,
      key,
      expression,
      labels: labelsFromTexts(labels),
      error: problem,
      alerts: read.alerts,
    });
  }

  #forget(): void {
    this.#rules.clear();
    this.#alerts.clear();
  }

  #decode({ value, headers }: Pick<LogRecord, 'value' | 'headers'>): AlertSnapshot | undefined {
    const inflated = inflate(value ?? new Uint8Array(), MAX_DECODED_BYTES, (data) =>
      alertSnapshotRecord.decode({ value: data, headers }),
    );
    if (!inflated.ok) this.#unreadable(inflated.problem.message);
    else if (inflated.value.ok) return inflated.value.value;
    else this.#unreadable(inflated.value.problem);
    return undefined;
  }
}
