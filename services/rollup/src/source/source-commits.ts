import type { Claim, OutgoingRecord } from '@tandem/log';

import { type Kept, progressOf } from './kept-windows.ts';
import type { Losses } from './losses.ts';
import { PartialsOutbox } from './partials-outbox.ts';

/** Where a source stands in `deduped`, and what it has yet to commit. */
export class SourceCommits {
  readonly outbox = new PartialsOutbox();
  /** All records before this offset have been consumed, and the evaluations they made due have been emitted. */
  position: number;
  /** What the evaluations after the committed ones need. */
  kept: Kept | undefined;
  readonly #claim: Claim;
  readonly #losses: Pick<Losses, 'stored'>;
  #committed: number;

  constructor(claim: Claim, losses: Pick<Losses, 'stored'>) {
    this.#claim = claim;
    this.#losses = losses;
    this.position = claim.position;
    this.#committed = claim.position;
  }

  /** Commits the partials so far with other records, but not yet the watermark that made them due. */
  midway(records: readonly OutgoingRecord[] = []): Promise<void> {
    return this.#commit(this.position, [...this.outbox.take(), ...records]);
  }

  /** Commits the last partials that the record at an offset has made due, and that record with them. */
  through(offset: number, kept: Kept | undefined): Promise<void> {
    this.#committed = Math.max(offset + 1, this.position);
    this.kept = kept;
    return this.#commit(this.#committed, this.outbox.take());
  }

  /** Commits the position, if records that made nothing due have moved it. */
  async catchUp(): Promise<void> {
    if (this.position === this.#committed) return;
    await this.#commit(this.position);
    this.#committed = this.position;
  }

  #commit(next: number, outputs?: readonly OutgoingRecord[]): Promise<void> {
    return this.#claim.commit(next, outputs, progressOf(this.kept, this.#losses.stored));
  }
}
