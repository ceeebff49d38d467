// Computes the steps that new subqueries would have had, as Prometheus does at each evaluation.
import { setImmediate as nextTurn } from 'node:timers/promises';

import type { LogRecord } from '@tandem/log';
import type { TimeRange } from '@tandem/promql/window';
import { SUBQUERY_KIND } from '@tandem/records';
import { nextTick, type PlannedGroup, reachOf } from '@tandem/rules/groups';
import type { MergeRules } from '@tandem/rules/merge';
import type { RuleReads } from '@tandem/rules/reads';

import { encodeRecorded } from '../records/rollups.ts';
import type { LogAccess } from '../settings.ts';
import { PastSamples, piecesOf } from './past-samples.ts';

/** A step of one subquery and tenant, as `rollups` would have it. */
export type StepRecord = Pick<LogRecord, 'headers' | 'value'>;

/** The subqueries to compute by key, each with the time (Unix ms) of its last step that is wanted. */
export type WantedSteps = ReadonlyMap<string, number>;

const ADDRESS = { group: '', topic: '', partition: 0, kind: SUBQUERY_KIND };

/** Memory holds the windows of the subqueries' bodies, and five minutes more. None of those may be long. */
export class PastSteps {
  readonly #wanted: WantedSteps;
  /** Each subquery as a group of its own, inner ones first. */
  readonly #groups: readonly PlannedGroup[];
  /** How much earlier inner subqueries must begin. */
  readonly #nestedMs: number;
  readonly #engine: MergeRules;
  readonly #raw: PastSamples;
  readonly #recorded: PastSamples;

  constructor(
    access: LogAccess & { readonly engine: MergeRules },
    groups: readonly PlannedGroup[],
    wanted: WantedSteps,
  ) {
    const depths = new Map<string, number>();
    const byKey = new Map<string, PlannedGroup>();
    const all = groups.flatMap((planned) =>
      planned.rules.flatMap(({ subqueries = [] }) => subqueries.map((subquery) => ({ planned, subquery }))),
    );
    const need = ({ key, selectors }: RuleReads, depthMs: number): void => {
      depths.set(key, Math.max(depthMs, depths.get(key) ?? 0));
      for (const { windows, sources } of selectors.values()) {
        for (const inner of sources) if (inner.isSubquery) need(inner, depthMs + (windows[0]?.reachMs ?? 0));
      }
    };
    for (const {
      subquery: { reads },
    } of all)
      if (reads !== undefined && wanted.has(reads.key)) need(reads, 0);
    for (const { planned, subquery } of all) {
      const { reads, leaves = [], historyLeaves = [], stepMs } = subquery;
      if (reads === undefined || !depths.has(reads.key)) continue;
      const group = { ...planned.group, intervalMs: stepMs, evaluationOffsetMs: 0, limit: 0 };
      byKey.set(reads.key, { ...planned, id: reads.key, group, rules: [subquery], leaves, historyLeaves, stepsMs: [] });
    }
    this.#wanted = wanted;
    this.#engine = access.engine;
    this.#groups = [...byKey.values()];
    this.#nestedMs = Math.max(0, ...depths.values());
    this.#raw = new PastSamples(access, 'source');
    this.#recorded = new PastSamples(access, 'history', false);
  }

  /** Finds the samples for the steps in a range. Only those can be computed. */
  async scan(range: TimeRange): Promise<this> {
    if (this.#groups.length > 0) await this.#raw.scan(this.#inputOf(range));
    if (this.#groups.some(({ historyLeaves }) => historyLeaves.length > 0))
      await this.#recorded.scan(this.#inputOf(range));
    return this;
  }

  /** Whether a range can have steps. */
  has(range: TimeRange): boolean {
    return this.#raw.has(this.#inputOf(range));
  }

  /** Computes the steps in a range. Those of each subquery come oldest first. */
  async compute(range: TimeRange, onStep: (record: StepRecord) => void): Promise<void> {
    if (!this.has(range)) return;
    const subqueries = this.#engine.pastSubqueries(this.#groups);
    const { stream, history } = subqueries;
    for (const piece of piecesOf(this.#inputOf(range))) {
      await this.#raw.load(piece, stream);
      await this.#recorded.load(piece, history);
      for (const planned of this.#groups) {
        const firstMs = nextTick(planned, Math.max(piece.fromMs, range.fromMs - this.#nestedMs));
        for (let timeMs = firstMs; timeMs <= piece.toMs; timeMs = nextTick(planned, timeMs)) {
          const isWanted = timeMs > range.fromMs && timeMs <= (this.#wanted.get(planned.id) ?? -Infinity);
          for (const [tenant, elements] of subqueries.evaluate(planned, timeMs)) {
            const records = isWanted ? encodeRecorded({ tenant, timeMs, elements, ended: [] }, ADDRESS) : [];
            for (const { value, headers = {} } of records) onStep({ value, headers });
          }
          await nextTurn();
        }
      }
      for (const windows of [stream, history]) windows.sweep(() => piece.toMs);
    }
  }

  #inputOf({ fromMs, toMs }: TimeRange): TimeRange {
    const leaves = this.#groups.flatMap(({ leaves: own, historyLeaves }) => [...own, ...historyLeaves]);
    return { fromMs: fromMs - this.#nestedMs - reachOf(leaves), toMs };
  }
}
