import type { LogRecord } from '@tandem/log';
import type { Protocol } from '@tandem/remote-write';

import type { RejectReason } from '../convert.ts';
import type { Prepared, Preparer } from '../prepare/preparer.ts';
import { asRecord, join, type Piece, sizeOf } from './piece.ts';

export interface Rejected {
  readonly record: LogRecord;
  readonly reason: RejectReason;
  /** The samples that the target did not store. */
  readonly samples: number;
}

interface Refused extends Piece {
  readonly detail: string;
  readonly missing: number;
}

/** The records that are sent between two commits, and what became of them. */
export class Round {
  readonly dropped: Prepared['dropped'][] = [];
  hadRetries = false;
  readonly #preparer: Preparer;
  readonly #unreadable: Rejected[] = [];
  readonly #refused = new Map<LogRecord, Refused[]>();
  readonly #partlyAccepted = new Set<LogRecord>();

  constructor(preparer: Preparer) {
    this.#preparer = preparer;
  }

  prepare(record: LogRecord, protocol: Protocol, source = record): Piece[] {
    const prepared = this.#preparer.prepare(record, protocol);
    if (prepared.ok) {
      this.dropped.push(prepared.dropped);
      // V8 makes a new hidden class each time that a property is added after a leading spread.
      return prepared.bodies.map((body) => ({ source, ...body }));
    }
    this.#unreadable.push({
      record,
      reason: { code: 'unreadable', detail: prepared.detail },
      samples: prepared.samples,
    });
    return [];
  }

  accept(pieces: readonly Piece[]): void {
    for (const { source } of pieces) this.#partlyAccepted.add(source);
  }

  /** `stored` of the samples were written, but the target did not say which. */
  refuse(pieces: readonly Piece[], detail: string, stored = 0): void {
    let unaccounted = sizeOf(pieces).samples - stored;
    for (const piece of pieces) {
      const missing = Math.min(unaccounted, piece.samples);
      unaccounted -= missing;
      const refused = this.#refused.get(piece.source) ?? [];
      refused.push({ ...piece, detail, missing });
      this.#refused.set(piece.source, refused);
    }
  }

  /** Returns what goes to `rejects`, in log order. A record of which nothing was accepted is kept as it was. */
  rejected(): Rejected[] {
    const refused = [...this.#refused].flatMap(([source, pieces]) => {
      if (!this.#partlyAccepted.has(source)) return rejectedAs(source, pieces);
      const body = new Set(pieces.map(({ protocol }) => protocol)).size === 1 ? join(pieces) : undefined;
      if (body !== undefined) return rejectedAs(asRecord({ ...body, source }), pieces);
      return pieces.map((piece) => rejectedAs(asRecord({ ...piece, ...join([piece]) }), [piece]));
    });
    return [...this.#unreadable, ...refused].sort((a, b) => a.record.offset - b.record.offset);
  }
}

const MAX_DETAILS = 3;

function rejectedAs(record: LogRecord, pieces: readonly Refused[]): Rejected {
  const detail = [...new Set(pieces.map((piece) => piece.detail))].slice(0, MAX_DETAILS).join('; ');
  return {
    record,
    reason: { code: 'refused', detail },
    samples: pieces.reduce((sum, { missing }) => sum + missing, 0),
  };
}
