import type { LogRecord, OutgoingRecord } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { type AlertSnapshot, alertSnapshotRecord } from '@tandem/records';
import { compress, inflate } from '@tandem/remote-write';

/** A pending, firing or recently resolved alert. All times are evaluation times, Unix ms. */
export interface Alert {
  /** They are sorted by name and include `alertname`, but not the external labels. */
  readonly labels: readonly Label[];
  readonly annotations: readonly Label[];
  readonly value: number;
  readonly activeAtMs: number;
  /** It is unset while the alert is pending. */
  readonly firedAtMs: number | undefined;
  readonly resolvedAtMs: number | undefined;
  /** It is set while only `keep_firing_for` holds the alert. */
  readonly keepFiringSinceMs: number | undefined;
}

/** An alerting rule after an evaluation. */
export interface RuleAlerts {
  readonly name: string;
  /** Equals `alerting.key` of the rule. A removed rule stays in the snapshots while it has resolved alerts. */
  readonly key: string;
  readonly expression: string;
  /** Why the evaluation failed, or the empty string if the rule is healthy. */
  readonly error: string;
  readonly alerts: readonly Alert[];
}

/** The alerts of one rule group and tenant after an evaluation. The one with the latest time counts, in any partition. */
export interface Snapshot {
  readonly tenant: string;
  readonly file: string;
  readonly group: string;
  /** The evaluation time, Unix ms. */
  readonly timeMs: number;
  readonly intervalMs: number;
  /** Whether the group has lost its alerting rules. All its alerts are resolved then, and no snapshot follows. */
  readonly isFinal: boolean;
  /** A rule that is healthy and has no alerts is left out, which keeps a quiet group's snapshot small. */
  readonly rules: readonly RuleAlerts[];
}

type EncodedRule = AlertSnapshot['rules'][number];
type EncodedAlert = EncodedRule['alerts'][number];

/** A piece stays well below the limit of a record, even if it cannot be compressed. */
const PIECE_BYTES = 400_000;
const MAX_DECODED_BYTES = 8 * 2 ** 20;

const encoder = new TextEncoder();

export function stateOf({ firedAtMs, resolvedAtMs }: Alert): 'pending' | 'firing' | 'resolved' {
  if (resolvedAtMs !== undefined) return 'resolved';
  return firedAtMs === undefined ? 'pending' : 'firing';
}

/** Whether a record of `rollups` is a piece of a snapshot. */
export function isSnapshot({ headers }: Pick<LogRecord, 'headers'>): boolean {
  return alertSnapshotRecord.is(headers);
}

/** Encodes a snapshot into as many records as it needs. Their key is the group's id. */
export function encodeSnapshot(
  snapshot: Snapshot,
  { group, topic, partition }: { readonly group: string; readonly topic: string; readonly partition: number },
): readonly OutgoingRecord[] {
  const pieces = piecesOf(snapshot.rules);
  const key = encoder.encode(group);
  return pieces.map((rules, piece) => {
    const { value, headers } = alertSnapshotRecord.encode({ ...snapshot, piece, pieces: pieces.length, rules });
    return { topic, partition, key, value: compress(value), headers };
  });
}

function piecesOf(rules: readonly RuleAlerts[]): readonly (readonly EncodedRule[])[] {
  const pieces: EncodedRule[][] = [[]];
  let bytes = 0;
  for (const rule of rules) {
    let alerts: EncodedAlert[] = [];
    pieces.at(-1)?.push({ ...rule, alerts });
    bytes += sizeOf([rule.name, rule.key, rule.expression, rule.error]);
    for (const alert of rule.alerts.map(encodeAlert)) {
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
    labels: alert.labels.flatMap(({ name, value }) => [name, value]),
    annotations: alert.annotations.flatMap(({ name, value }) => [name, value]),
    value: alert.value,
    activeAtMs: alert.activeAtMs,
    firedAtMs: alert.firedAtMs ?? null,
    resolvedAtMs: alert.resolvedAtMs ?? null,
    keepFiringSinceMs: alert.keepFiringSinceMs ?? null,
  };
}

function decodeAlert(alert: EncodedAlert): Alert {
  return {
    labels: pairsOf(alert.labels),
    annotations: pairsOf(alert.annotations),
    value: alert.value,
    activeAtMs: alert.activeAtMs,
    firedAtMs: alert.firedAtMs ?? undefined,
    resolvedAtMs: alert.resolvedAtMs ?? undefined,
    keepFiringSinceMs: alert.keepFiringSinceMs ?? undefined,
  };
}

function pairsOf(texts: readonly string[]): readonly Label[] {
  const pairs: Label[] = [];
  for (let at = 0; at < texts.length; at += 2) pairs.push({ name: texts[at] ?? '', value: texts[at + 1] ?? '' });
  return pairs;
}

/** Joins the pieces of the snapshots in one partition of `rollups`. */
export class SnapshotDecoder {
  readonly #unreadable: (problem: string) => void;
  #rules = new Map<string, RuleAlerts>();
  #nextPiece = 0;

  constructor(unreadable: (problem: string) => void) {
    this.#unreadable = unreadable;
  }

  /** Takes any record, and returns the snapshot that it completes. One whose first piece was not read is left out. */
  add(record: Pick<LogRecord, 'value' | 'headers'>): Snapshot | undefined {
    if (!isSnapshot(record)) return undefined;
    const decoded = this.#decode(record);
    if (decoded?.piece === 0) this.#rules = new Map();
    else if (decoded?.piece !== this.#nextPiece) {
      this.#nextPiece = 0;
      return undefined;
    }
    const { tenant, file, group, timeMs, intervalMs, isFinal, piece, pieces, rules } = decoded;
    for (const { name, key, expression, error, alerts } of rules) {
      const all = [...(this.#rules.get(key)?.alerts ?? []), ...alerts.map(decodeAlert)];
      this.#rules.set(key, { name, key, expression, error, alerts: all });
    }
    this.#nextPiece = (piece + 1) % pieces;
    if (this.#nextPiece > 0) return undefined;
    return { tenant, file, group, timeMs, intervalMs, isFinal, rules: [...this.#rules.values()] };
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
