// Finds the scrape targets that only a standby sends. Dedup drops their samples, as any HA tracker does.

/** The elected replica lacks a target if it has not sent it for two slow scrapes. */
const GRACE_MS = 130_000;
/** One side must have had a target for this long, so that a short-lived pod is not reported. */
const LASTING_MS = 60_000;
/** A change of the targets reaches both replicas within this time, so one that is lacking for longer is lost. */
const LOST_MS = 300_000;
/** A target that nobody sends is forgotten after this time. The two halves of a renaming are at most as far apart. */
const KEPT_MS = 2 * LOST_MS;
const MAX_TARGETS = 200_000;

/** The time for which a target has come only from the elected replica, or only from standbys. Times are log time. */
interface Turn {
  replica: string;
  firstMs: number;
  lastMs: number;
  /** The time between its last two samples. */
  stepMs: number;
  /** Whether the other side has had it, or it began after the first minutes. */
  isChange: boolean;
  isLost: boolean;
}

/** How far the elected replica has come when a standby's record arrives. */
export interface ElectedProgress {
  readonly replica: string;
  /** Its newest timestamp, Unix ms. */
  readonly reachedMs: number;
  readonly silentMs: number;
}

/** Compares the `up` series of one cluster's elected replica with those of its standbys. It knows them by their keys. */
export class TargetComparison {
  readonly #turns = new Map<number, Turn>();
  #elected: string | undefined;
  #beganMs = Infinity;
  /** The last election, or silence of the elected replica. Until then it may have lacked every target. */
  #steadyFromMs = -Infinity;

  sentByElected(replica: string, ups: readonly number[], nowMs: number): void {
    this.#follow(replica, nowMs);
    for (const up of ups) this.#note(up, replica, nowMs);
  }

  /** Returns whether the elected replica lacks any of them. */
  sentByStandby(replica: string, ups: readonly number[], elected: ElectedProgress, nowMs: number): boolean {
    this.#follow(elected.replica, nowMs);
    if (elected.silentMs >= GRACE_MS / 2) this.#steadyFromMs = nowMs;
    let isLacking = false;
    for (const up of ups) {
      const turn = this.#note(up, replica, nowMs);
      if (turn === undefined) continue;
      const fromMs = Math.max(turn.firstMs, this.#steadyFromMs);
      isLacking ||= nowMs >= fromMs + LASTING_MS && elected.reachedMs >= fromMs + GRACE_MS;
      turn.isLost = Math.min(nowMs, elected.reachedMs) >= fromMs + LOST_MS;
    }
    return isLacking;
  }

  /** Notes that a standby has removed a target. */
  ended(up: number): void {
    const turn = this.#turns.get(up);
    if (turn?.replica !== this.#elected) this.#turns.delete(up);
  }

  /**
   * Counts the targets that a standby still sends, and the elected replica has long lacked. If one replica renames a
   * target before the other, each has one that the other lacks from about the same time on, and that is no loss.
   */
  lostTargets(nowMs: number): number {
    const isSent = ({ lastMs, stepMs }: Turn): boolean => nowMs - lastMs <= Math.max(GRACE_MS, 2 * stepMs);
    const turns = this.#turns.values();
    const lasting = turns.filter((turn) => turn.lastMs - turn.firstMs >= LASTING_MS && isSent(turn)).toArray();
    const lost = lasting.filter(({ replica, isLost }) => isLost && replica !== this.#elected);
    const fromMs = lost.reduce((least, { firstMs }) => Math.min(least, firstMs), Infinity) - KEPT_MS;
    const untilMs = lost.reduce((most, { firstMs }) => Math.max(most, firstMs), -Infinity) + KEPT_MS;
    const renamed = lasting.filter(
      ({ replica, isChange, firstMs }) =>
        replica === this.#elected && isChange && firstMs >= fromMs && firstMs <= untilMs,
    );
    return Math.max(0, lost.length - renamed.length);
  }

  forget(nowMs: number): void {
    for (const [up, { lastMs }] of this.#turns) if (Math.abs(nowMs - lastMs) > KEPT_MS) this.#turns.delete(up);
  }

  #follow(elected: string, nowMs: number): void {
    this.#beganMs = Math.min(this.#beganMs, nowMs);
    if (elected === this.#elected) return;
    this.#elected = elected;
    this.#steadyFromMs = nowMs;
    for (const turn of this.#turns.values()) turn.isLost = false;
  }

  #note(up: number, replica: string, nowMs: number): Turn | undefined {
    const turn = this.#turns.get(up);
    if (turn === undefined) {
      const isChange = nowMs > this.#beganMs + GRACE_MS;
      if (this.#turns.size < MAX_TARGETS)
        this.#turns.set(up, { replica, firstMs: nowMs, lastMs: nowMs, stepMs: 0, isChange, isLost: false });
      return undefined;
    }
    if ((turn.replica === this.#elected) !== (replica === this.#elected)) {
      turn.firstMs = nowMs;
      turn.isChange = true;
      turn.isLost = false;
    }
    turn.replica = replica;
    turn.stepMs = nowMs - turn.lastMs;
    turn.lastMs = nowMs;
    return turn;
  }
}
