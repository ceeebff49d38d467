import { HEADER } from '@tandem/records';
import type { RecordHeaders } from '@tandem/log';

import type { CompleteEvaluation } from '../engine/results/pending-evaluations.ts';
import { readAllLast } from '../records/last-records.ts';
import type { LogAccess, RollupSettings } from '../settings.ts';

/** The first and last evaluation for which a source reported a tenant, Unix ms. */
interface Known {
  firstMs: number;
  lastMs: number;
  /** Whether a later evaluation has lacked it. */
  isSilent: boolean;
}

/** A progress record must fit into the log. The tenants that would be forgotten first are left out. */
const MAX_HEADER_LENGTH = 262_144;

/** Keeps the rules of a tenant running after its samples have stopped, so that `absent` fires and constants stay. */
export class KnownTenants {
  readonly #silentMs: (tenant: string) => number;
  readonly #known = new Map<string, Known>();

  constructor({ forMs, defaultTenant }: RollupSettings['silentTenants']) {
    this.#silentMs = (tenant) => (tenant === defaultTenant ? Infinity : forMs);
  }

  /** Reads the silent tenants of every partition, because a primary may have moved. The sources report the others. */
  async restore({ log, settings, signal }: LogAccess): Promise<void> {
    const all = await readAllLast(log, { topic: settings.topics.rollups, signal });
    const lists = all.map((last) => last?.headers[HEADER.silentTenants]);
    for (const [, name = '', first, last] of lists.join().matchAll(/([^:,]*):(-?\d+):(-?\d+)/gu)) {
      const known = this.#note(decodeURIComponent(name), Number(first), Number(last));
      known.isSilent ||= known.lastMs === Number(last);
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

  get headers(): RecordHeaders {
    let length = 0;
    const silent = [...this.#known]
      .filter(([, { isSilent }]) => isSilent)
      .sort((a, b) => this.#untilMs(...b) - this.#untilMs(...a) || 0)
      .map(([tenant, { firstMs, lastMs }]) => `${encodeURIComponent(tenant)}:${firstMs}:${lastMs}`)
      .filter((entry) => (length += entry.length + 1) <= MAX_HEADER_LENGTH);
    return silent.length === 0 ? {} : { [HEADER.silentTenants]: silent.join() };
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
