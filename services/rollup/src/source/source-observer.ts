import type { LostRange } from '@tandem/log';
import type { PlannedGroup } from '@tandem/rules/groups';

import type { Loss } from '../records/losses.ts';
import type { SenderName } from '../schedule/sender-clock.ts';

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
  lost(lost: LostRange): void;
  /** Rules will leave out a time whose samples the log lacks. */
  lostTime(loss: Loss): void;
  /** Records of a part of the long windows are missing or damaged. */
  unreadablePart(problem: string): void;
  /** Saves cannot be read or written. No result depends on them. */
  unsaved(problem: string): void;
  /** Reports the number of selected series. */
  progress(series: number): void;
  /** A sender is retired, or has been silent for so long that evaluations no longer count as lacking it. */
  forgotten(sender: SenderName): void;
  /** A cluster has been silent for so long that some of a group's evaluations are left out for it. */
  skipped(group: PlannedGroup, evaluations: number): void;
  /** Reports by how much its evaluations are ahead of the clock. */
  ahead(aheadMs: number): void;
  /** Samples are passed over, because they were stamped by a clock that was ahead. */
  takenBack(samples: number): void;
  /** The claim on the partition has ended. */
  ended(): void;
}
