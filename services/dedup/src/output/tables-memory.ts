import type { MemoryBudget } from '@tandem/runtime/memory';
import type { Clock } from '@tandem/runtime/time';

const LOOK_MS = 1000;
/** The tables count only up to this share of the budget, or one cluster's series could stop everybody's rules. */
const MAX_SHARE = 0.5;

/** Counts the tables of series in the budget until the signal aborts. Samples come first, so others give way to them. */
export function countTables(budget: MemoryBudget, tablesBytes: () => number, clock: Clock, signal: AbortSignal): void {
  if (signal.aborted) return;
  const account = budget.open();
  const look = (): void => {
    account.hold(Math.min(tablesBytes() * budget.offHeapWeight, budget.limitBytes * MAX_SHARE), 0);
    cancel = clock.schedule(look, LOOK_MS);
  };
  let cancel = clock.schedule(look, LOOK_MS);
  signal.addEventListener('abort', () => {
    cancel();
    account.close();
  });
}
