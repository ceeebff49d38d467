import type { SilentTenant } from '../checkpoint/checkpoint.ts';
import type { CompleteEvaluation } from '../pending/pending-evaluations.ts';
import type { RollupSettings } from '../settings.ts';

/** The first and last evaluation for which a source reported a tenant, Unix ms. */
interface Known {
  firstMs: number;
  lastMs: number;
  /** Whether a later evaluation has lacked it. */
  isSilent: boolean;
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

  #untilMs(tenant: string, { lastMs }: Known): number {
    return lastMs + this.#silentMs(tenant);
  }
}
