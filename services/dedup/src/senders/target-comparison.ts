// Finds the scrape targets that only a standby sends. Dedup drops their samples, as any HA tracker does.
import { BATCH_DEADLINE_MS, HOLE_INTERVALS } from '@tandem/prometheus/series';

/** The elected replica lacks a target if it has not sent it for two slow scrapes. */
const GRACE_MS = 130_000;
/** The standby must have had a target for this long, so that a short-lived pod is not reported. */
const LASTING_MS = 60_000;
/** A target that has come only once is forgotten after this time. */
const KEPT_MS = 600_000;
/** One target is enough for a verdict. Those that the elected replica sends soon make room for others. */
const MAX_SUSPECTS = 1024;

/** A target that the elected replica has not sent since `firstMs`. Times are log time. */
interface Suspect {
  readonly firstMs: number;
  lastMs: number;
  /** The time between its last two samples. */
  stepMs: number;
  isLacking: boolean;
}

/** How far the elected replica has come when a standby's record arrives. */
export interface ElectedProgress {
  /** Its newest timestamp, Unix ms. */
  readonly reachedMs: number;
  readonly silentMs: number;
}

/** Compares the `up` series of one standby with those that are passed on. It knows them by their keys. */
export class TargetComparison {
  readonly #suspects = new Map<number, Suspect>();

  /** Takes targets that have been passed on, or that the standby has ended. */
  acquit(ups: readonly number[]): void {
    for (const up of ups) this.#suspects.delete(up);
  }

  acquitAll(): void {
    this.#suspects.clear();
  }

  dropped(ups: readonly number[], elected: ElectedProgress, nowMs: number): void {
    // A silent replica lacks every target.
    if (elected.silentMs >= GRACE_MS / 2) this.acquitAll();
    for (const up of ups) {
      const suspect = this.#suspects.get(up);
      if (suspect !== undefined) {
        suspect.stepMs = nowMs - suspect.lastMs;
        suspect.lastMs = nowMs;
        suspect.isLacking = nowMs >= suspect.firstMs + LASTING_MS && elected.reachedMs >= suspect.firstMs + GRACE_MS;
      } else if (this.#suspects.size < MAX_SUSPECTS) {
        this.#suspects.set(up, { firstMs: nowMs, lastMs: nowMs, stepMs: 0, isLacking: false });
      }
    }
  }

  /** Whether the standby still sends a target that the elected replica lacks. A renamed job ends without markers. */
  hasOtherTargets(nowMs: number): boolean {
    const isSent = ({ lastMs, stepMs }: Suspect): boolean =>
      nowMs - lastMs <= HOLE_INTERVALS * stepMs + 2 * BATCH_DEADLINE_MS;
    return this.#suspects.values().some((suspect) => suspect.isLacking && isSent(suspect));
  }

  forget(nowMs: number): void {
    for (const [up, { lastMs }] of this.#suspects) if (Math.abs(nowMs - lastMs) > KEPT_MS) this.#suspects.delete(up);
  }
}
