import type { SenderName } from '../engine/leaves/sender.ts';

export interface SourceObserver {
  /** A sample arrived after the group's evaluation that should have included it. */
  late(group: string): void;
  /** An evaluation lacks samples of a sender. */
  incomplete(sender: SenderName): void;
  /** A record or native histogram could not be decoded. */
  unreadable(problem: string): void;
  /** A sample was not newer than the last one of its series. */
  old(): void;
  /** Rules have selected this many samples of a record. */
  selected(samples: number): void;
}
