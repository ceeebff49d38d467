import type { SilentTenant } from '../checkpoint/checkpoint.ts';
import type { CompleteEvaluation } from '../pending/pending-evaluations.ts';
import type { RollupSettings } from '../settings.ts';

/** A tenant that is still missed is looked up again after this long. */
const MISSED_FOR_MS = 900_000;

/** The first and last evaluation for which a source reported a tenant, Unix ms. */
interface Known {
  firstMs: number;
  lastMs: number;
  /** Whether a later evaluation has lacked it. */
  isSilent: boolean;
  /** Its rules run until then, because it had a silent cluster when they were to end. */
  missedUntilMs?: number;
}

/** Keeps the rules of a tenant running after its samples have stopped, so that `absent` fires and constants stay. */
export class KnownTenants {
  readonly #silentMs: (tenant: string) => number;
  readonly #known = new Map<string, Known>();

  constructor({ forMs, defaultTenant }: RollupSettings['silentTenants']) {
    this.#silentMs = (tenant) => (tenant === defaultTenant ? Infinity : forMs);
  }

  /** Takes over the silent tenants of checkpoints. The sources report the others. */
  restore(silent: readonly SilentTenant[]): void {
    for (const { tenant, firstMs, lastMs } of silent) {
      const known = this.#note(tenant, firstMs, lastMs);
      known.isSilent ||= known.lastMs === lastMs;
    }
  }

  /**
   * Keeps the tenants whose rules would end at an evaluation, if they are still missed. Call it before `complete`.
   *
   * @param only the tenant whose group it is, if it is not for all
   * @param readMissed returns the tenants that have a silent cluster
   */
  async keepMissed(
    { timeMs, lanes, includes }: Pick<CompleteEvaluation, 'timeMs' | 'lanes' | 'includes'>,
    only: string | undefined,
    readMissed: () => Promise<ReadonlySet<string>>,
  ): Promise<void> {
    const ending = this.#known
      .entries()
      .filter(([tenant, known]) => timeMs > this.#untilMs(tenant, known) && !lanes.has(tenant))
      .filter(([tenant]) => (only ?? tenant) === tenant && includes(tenant))
      .toArray();
    if (ending.length === 0) return;
    const missed = await readMissed();
    for (const [tenant, known] of ending) {
      if (missed.has(tenant)) known.missedUntilMs = timeMs + MISSED_FOR_MS;
    }
  }

  /**
   * Notes the tenants of an evaluation, and returns it with the silent ones added.
   *
   * @param only the tenant whose group it is, if it is not for all
   */
  complete<Evaluation extends Pick<CompleteEvaluation, 'timeMs' | 'lanes' | 'includes'>>(
    evaluation: Evaluation,
    only?: string,
  ): Evaluation {
    const { timeMs, includes } = evaluation;
    for (const tenant of evaluation.lanes.keys()) this.#note(tenant, timeMs, timeMs);
    if (evaluation.lanes.size === (only === undefined ? this.#known.size : 1)) return evaluation;
    const lanes = new Map(evaluation.lanes);
    for (const [tenant, known] of this.#known) {
      if ((only ?? tenant) !== tenant || lanes.has(tenant) || !includes(tenant) || timeMs < known.firstMs) continue;
      if (timeMs > this.#untilMs(tenant, known)) this.#known.delete(tenant);
      else if (this.#silentMs(tenant) > 0) lanes.set(tenant, new Map());
      known.isSilent ||= timeMs > known.lastMs;
    }
    return { ...evaluation, lanes };
  }

  /** The tenants whose rules will run longest come first, because a header that is too long loses its end. */
  get silent(): readonly SilentTenant[] {
    return [...this.#known]
      .filter(([, { isSilent }]) => isSilent)
      .sort((a, b) => this.#untilMs(...b) - this.#untilMs(...a) || 0)
      .map(([tenant, { firstMs, lastMs }]) => ({ tenant, firstMs, lastMs }));
  }

  #note(tenant: string, firstMs: number, lastMs: number): Known {
    const known = this.#known.get(tenant) ?? { firstMs, lastMs, isSilent: false };
    this.#known.set(tenant, known);
    if (lastMs > known.lastMs) known.isSilent = false;
    known.firstMs = Math.min(known.firstMs, firstMs);
    known.lastMs = Math.max(known.lastMs, lastMs);
    return known;
  }

  #untilMs(tenant: string, { lastMs, missedUntilMs = -Infinity }: Known): number {
    return Math.max(lastMs + this.#silentMs(tenant), missedUntilMs);
  }
}
