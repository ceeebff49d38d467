// An exporter with timestamps of its own can show one twice and skip the next. Prometheus drops the second copy, but
// vmagent sends it, which shows that no scrape is missing.
import { HOLE_INTERVALS } from '@tandem/prometheus/series';
import { entryOf } from '@tandem/runtime/maps';

import type { Emitted } from '../output-view.ts';
import type { Cohort } from '../sent/cohorts.ts';
import type { Listed } from '../sent/listed.ts';
import { BATCHES_MS } from '../waits.ts';

/** Checks whether a replica has sent one timestamp of a cohort in two scrapes. */
export function hasRepeats({ parts }: Cohort): boolean {
  const firstOf = new Map<string, Listed>();
  return parts.some((part) => {
    const { sent } = part.piece;
    const name = `${part.untilMs} ${part.row(0)} ${sent.replica}`;
    // A retry has nothing newer than it had the first time.
    return sent.newestMs > entryOf(firstOf, name, () => sent).newestMs;
  });
}

/** Checks whether a cohort's last scrape came again, in the turn before one that arrived at a log time. */
export function wasRepeated({ parts }: Cohort, { source, lastMs, intervalMs }: Emitted, arrivedMs: number): boolean {
  const copies = parts.filter(({ piece, untilMs }) => piece.sent.replica === source && untilMs === lastMs);
  const again = copies.at(-1);
  if (again === undefined) return false;
  const { sent } = again.piece;
  if (arrivedMs - sent.arrivedMs > HOLE_INTERVALS * intervalMs + BATCHES_MS / 2) return false;
  // A retry has nothing newer than it had the first time.
  const earlier = copies.filter(({ piece }) => sent.newestMs > piece.sent.newestMs);
  return earlier.some((part) => part.rows().includes(again.row(0)));
}
