import type { Element } from '@tandem/promql';

import type { RulesMemory } from '../budget/rules-memory.ts';
import { evaluateRules } from '../evaluate/merge-stage.ts';
import { RecordedHistory } from '../evaluate/recorded-history.ts';
import { TenantWindows } from '../evaluate/tenant-windows.ts';
import { onTime } from '../evaluate/views.ts';
import type { PlannedGroup } from '../plan/planned-group.ts';
import { isFor } from '../plan/rule.ts';
import type { RuleWindows } from '../source/rule-windows.ts';

/** Runs both stages on the past of new subqueries, each of which is a group of its own. */
export class PastSubqueries {
  readonly #stream: TenantWindows;
  readonly #history: RecordedHistory;

  constructor(groups: readonly PlannedGroup[], memory: RulesMemory | undefined) {
    this.#stream = new TenantWindows(groups.flatMap(({ leaves }) => leaves));
    this.#history = new RecordedHistory(groups);
    for (const windows of [this.#stream, this.#history.windows]) memory?.confine(windows);
  }

  get stream(): RuleWindows {
    return this.#stream;
  }

  get history(): RuleWindows {
    return this.#history.windows;
  }

  *evaluate(
    planned: PlannedGroup,
    timeMs: number,
  ): Generator<readonly [tenant: string, elements: readonly Element[]], void, void> {
    for (const [tenant, stage] of this.#stream.stages) {
      if (!stage.hasBegun(timeMs) || !isFor(planned.group, tenant)) continue;
      const partials = onTime(planned, (leaf) => stage.evaluateWithinBudget(timeMs, leaf, () => timeMs));
      const context = { tenant, timeMs, isPrimary: true, history: this.#history.of(tenant) };
      const [outcome] = evaluateRules(planned, partials, context).outcomes;
      if (outcome?.ok === true) yield [tenant, outcome.elements];
    }
  }
}
