import type { LogRecord } from '@tandem/log';

import type { Prepared, Preparer, ProtocolChoice } from '../prepare/preparer.ts';
import { joinParts } from '../routing/parts.ts';
import { IS_TAKEN } from '../stores/repeats.ts';
import type { Rejected, Shortfall } from '../verdict.ts';
import { groupsOf, hashesOf } from './divide.ts';
import { asRecord, join, type Piece, sizeOf } from './piece.ts';
import { orderOf, partKeyOf, Progress, type SeriesOrder } from './progress.ts';
import { gapsOf, NO_SERIES, Share, type SharedRecord, WHOLE_RECORD } from './share.ts';

interface Refused extends Piece, Omit<Shortfall, 'stored'> {
  readonly unconfirmed: number;
}

/** The records that are sent before the position moves on, and what became of them. */
export class Round {
  readonly dropped: Prepared['dropped'][] = [];
  hadRetries = false;
  /** Whether the target may have got a record before, from an earlier owner or in an attempt that failed. */
  mayBeRepeated: (record: LogRecord) => boolean = () => false;
  readonly #preparer: Preparer;
  readonly #inherited: Progress;
  readonly #records: SharedRecord[] = [];
  readonly #metadata: Share[] = [];
  readonly #unsendable: Rejected[] = [];
  readonly #refused = new Map<LogRecord, Refused[]>();
  readonly #partlyAccepted = new Set<LogRecord>();
  #end = 0;
  #isReshaped = false;

  /** @param inherited what the partition's earlier owners have had accepted */
  constructor(preparer: Preparer, inherited: Progress) {
    this.#preparer = preparer;
    this.#inherited = inherited;
  }

  /** Whether nothing is left to send. */
  get isSettled(): boolean {
    return this.#records.every(({ share }) => share.isSettled) && this.#metadata.every((share) => share.isSettled);
  }

  /** Adds the next record, and returns what has to be sent of it. */
  add(source: LogRecord, protocol: ProtocolChoice): Piece[] {
    const { offset } = source;
    const part = partKeyOf(source);
    this.#end = offset + 1;
    const { bodies, isReshaped = false } = this.#prepare(source, protocol) ?? {};
    if (bodies === undefined) {
      const share = new Share(WHOLE_RECORD);
      share.outcome = 'refused';
      this.#records.push({ offset, part, share, order: () => orderOf([]) });
    }
    return (bodies ?? []).flatMap((body) => {
      // V8 makes a new hidden class each time that a property is added after a leading spread.
      const whole = { source, share: new Share(body.isMetadata === true ? NO_SERIES : WHOLE_RECORD), ...body };
      if (body.isMetadata === true) {
        this.#metadata.push(whole.share);
        return whole;
      }
      let known: SeriesOrder | undefined;
      const order = (): SeriesOrder => (known ??= orderOf(hashesOf(body)));
      const isCovered = this.#inherited.covers(offset) && !isReshaped;
      const piece = isCovered ? this.#withoutAccepted(whole, order()) : whole;
      if (piece !== undefined) this.#records.push({ offset, part, share: piece.share, order });
      return piece ?? [];
    });
  }

  /** Converts a piece for a target that has fallen back to 1.0. */
  toV1(piece: Piece): Piece[] {
    const { source, share } = piece;
    const bodies = this.#prepare(asRecord(piece), 'v1')?.bodies;
    const parts = (bodies ?? []).map((body) => ({
      source,
      share: new Share(body.isMetadata === true ? NO_SERIES : share.extent),
      ...body,
    }));
    share.divideInto(parts.map((part) => part.share));
    if (parts.length === 0) share.outcome = bodies === undefined ? 'refused' : 'accepted';
    return parts;
  }

  accept(pieces: readonly Piece[]): void {
    for (const { source, share } of pieces) {
      share.outcome = 'accepted';
      this.#partlyAccepted.add(source);
    }
  }

  /** The target does not say which samples it lacks, so they are counted against the first pieces. */
  refuse(pieces: readonly Piece[], { detail, stored, missing: allMissing, isPartial }: Shortfall): void {
    const left = { missing: allMissing, unconfirmed: sizeOf(pieces).samples - stored - allMissing };
    for (const piece of pieces) {
      const missing = Math.min(left.missing, piece.samples);
      const unconfirmed = Math.min(left.unconfirmed, piece.samples - missing);
      left.missing -= missing;
      left.unconfirmed -= unconfirmed;
      piece.share.outcome = 'refused';
      const refused = this.#refused.get(piece.source) ?? [];
      refused.push({ ...piece, detail, missing, unconfirmed, isPartial });
      this.#refused.set(piece.source, refused);
    }
  }

  /**
   * Returns what has been accepted, or `undefined` if that is too scattered. Refused samples are gaps too, because they
   * reach `rejects` only when the round ends.
   *
   * A round with a reshaped record has no progress. The next owner may send its histograms in another form, and would
   * look those up by other hashes.
   */
  progress(): Progress | undefined {
    if (this.#isReshaped) return undefined;
    const gaps = gapsOf(this.#records);
    const lacksHistograms = this.dropped.some((counts) => (counts['native-histograms-disabled'] ?? 0) > 0);
    return gaps && new Progress(this.#end, gaps, lacksHistograms).union(this.#inherited);
  }

  /** Returns what goes to `rejects`, in log order. A record of which nothing was accepted is kept as it was. */
  rejected(): Rejected[] {
    const refused = [...this.#refused].flatMap(([source, pieces]) => {
      if (pieces.some(({ isPartial }) => isPartial)) return { ...rejectedAs(source, pieces), isPartial: true };
      if (!this.#partlyAccepted.has(source)) return rejectedAs(source, pieces);
      const body = new Set(pieces.map(({ protocol }) => protocol)).size === 1 ? join(pieces) : undefined;
      if (body !== undefined) return rejectedAs(asRecord({ ...body, source }), pieces);
      return pieces.map((piece) => rejectedAs(asRecord({ ...piece, ...join([piece]) }), [piece]));
    });
    return [...withJoinedParts(this.#unsendable), ...refused].sort((a, b) => a.record.offset - b.record.offset);
  }

  /** Returns `undefined` if the record cannot be sent. */
  #prepare(record: LogRecord, protocol: ProtocolChoice): Prepared | undefined {
    const prepared = this.#preparer.prepare(record, protocol);
    if (prepared.ok) {
      this.dropped.push(prepared.dropped);
      this.#isReshaped ||= prepared.isReshaped === true;
      return prepared;
    }
    const { reason, detail, samples } = prepared;
    this.#unsendable.push({ record, reason, detail, samples, unconfirmed: 0, isPartial: false });
    return undefined;
  }

  #withoutAccepted(whole: Piece, order: SeriesOrder): Piece | undefined {
    const wasAccepted = this.#inherited.acceptedIn(whole.source.offset, order, partKeyOf(whole.source));
    const parts = groupsOf(whole, (_key, hash) => (wasAccepted(hash) ? 1 : 0));
    if (!parts.some(({ index }) => index === 1)) return whole;
    this.#partlyAccepted.add(whole.source);
    return parts.find(({ index }) => index === 0);
  }
}

/** A label with ever new values would otherwise cost a reject for each series. */
function withJoinedParts(all: readonly Rejected[]): Rejected[] {
  const groups = new Map<string, Rejected[]>();
  for (const each of all) {
    const key = `${each.record.offset} ${each.reason}`;
    if (groups.get(key)?.push(each) === undefined) groups.set(key, [each]);
  }
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    const record = first?.reason === 'tenant-limit' ? joinParts(group.map((each) => each.record)) : undefined;
    if (first === undefined || record === undefined) return group;
    return { ...first, record, samples: group.reduce((sum, { samples }) => sum + samples, 0) };
  });
}

const MAX_DETAILS = 3;

function rejectedAs(record: LogRecord, pieces: readonly Refused[]): Rejected {
  const detail = [...new Set(pieces.map((piece) => piece.detail))].slice(0, MAX_DETAILS).join('; ');
  return {
    record,
    reason: 'refused',
    detail,
    samples: pieces.reduce((sum, { missing }) => sum + missing, 0),
    unconfirmed: pieces.reduce((sum, { unconfirmed }) => sum + unconfirmed, 0),
    isPartial: false,
    isTaken: pieces.every((piece) => IS_TAKEN.test(piece.detail)),
  };
}
