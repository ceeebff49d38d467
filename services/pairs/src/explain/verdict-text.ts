import { formatSpan, formatTime } from '@tandem/admin/text/times';
import { MERGE_REASONS, type MergeReason } from '@tandem/records';

import {
  type EmittedVerdict,
  isEmitted,
  type Nearest,
  type PassedOver,
  type Superseded,
  type Verdict,
} from './verdict.ts';

/** Describes a verdict without the offsets of its records. */
export function plainVerdictText(verdict: Verdict): string {
  if (isEmitted(verdict)) return emittedText(verdict);
  if (verdict.kind === 'repeat') return 'repeat: this timestamp was already emitted';
  if (verdict.kind === 'not-yet') return 'not yet: dedup has not reached it';
  if (verdict.kind === 'unelected') return 'no replica was elected: it waits in the log for an election';
  if (!('newestMs' in verdict)) return passedOverText(verdict) + nearestText(verdict.nearest);
  const older = `older than the last emitted sample, which is from ${formatTime(verdict.newestMs)}`;
  return verdict.kind === 'older' ? older : `out of order, dropped: ${older}`;
}

export function verdictText(verdict: Verdict, partition: number): string {
  const at = (offset: number): string => `${partition}/${offset}`;
  if (isEmitted(verdict)) return `${emittedText(verdict)}: deduped ${at(verdict.deduped)}`;
  if ('deduped' in verdict) return supersededText(verdict, at);
  return verdict.kind === 'not-yet' ? `not yet: dedup has reached ${at(verdict.position)}` : plainVerdictText(verdict);
}

/** Returns the name and the sentence of a stored reason as a suffix, or nothing if the record has none. */
export function reasonText(reason: MergeReason | undefined): string {
  return reason === undefined ? '' : ` (${reason}: ${MERGE_REASONS[reason]})`;
}

function emittedText(verdict: EmittedVerdict): string {
  const { kind, epoch } = verdict;
  const reason = reasonText(verdict.reason);
  if (kind === 'read-again') return `emitted, read again at the switch of epoch ${epoch}${reason}`;
  const order = kind === 'emitted' && verdict.outOfOrder ? ', out of order' : '';
  const under = epoch === null ? ', unpaired' : ` under epoch ${epoch}`;
  const filled = kind === 'filled' ? `, filled${reason}` : reason;
  return `emitted${order}${under}${filled}`;
}

function passedOverText(verdict: PassedOver): string {
  switch (verdict.kind) {
    case 'standby':
      return `standby: ${verdict.elected} was elected (epoch ${verdict.epoch})`;
    case 'held-in-fill':
      return `dropped: its series was filled from ${verdict.standby} (epoch ${verdict.epoch})`;
    case 'held-back':
      return `held back at the switch of epoch ${verdict.epoch}`;
    case 'waiting':
      return `may wait for older samples: nothing newer has been emitted (epoch ${verdict.epoch})`;
    case 'unknown':
      return verdict.detail;
  }
}

function nearestText(nearest: Nearest | undefined): string {
  if (nearest === undefined) return '';
  const { output, distanceMs } = nearest;
  const what = output.kind === 'stale' ? 'a stale marker' : 'a sample';
  const side = distanceMs < 0 ? 'earlier' : 'later';
  const when = distanceMs === 0 ? 'at the same time' : `${formatSpan(Math.abs(distanceMs))} ${side}`;
  return `; nearest output: ${what} from ${output.replica ?? 'an unpaired sender'}, ${when}${reasonText(output.reason)}`;
}

function supersededText(verdict: Superseded, at: (offset: number) => string): string {
  const of = at(verdict.of);
  const deduped = `(deduped ${at(verdict.deduped)})`;
  if (verdict.kind === 'repeat') return `repeat: this timestamp was already emitted from ${of} ${deduped}`;
  const newest = `${formatTime(verdict.newestMs)} of ${of} ${deduped}`;
  return verdict.kind === 'older'
    ? `older than the last emitted sample: ${newest}`
    : `out of order, dropped: older than the last emitted sample, ${newest}`;
}

/** Short forms of the verdicts on copies that were not emitted, for the summary. */
export const VERDICT_WORDS: Readonly<Record<Exclude<Verdict, EmittedVerdict>['kind'], string>> = {
  standby: 'standby',
  repeat: 'repeated',
  'out-of-order': 'out of order',
  older: 'older than the last emitted sample',
  'held-back': 'held back at a switch',
  'held-in-fill': 'dropped beside a fill',
  waiting: 'may wait for older samples',
  unelected: 'waits for an election',
  'not-yet': 'not processed yet',
  unknown: 'reason unknown',
};
