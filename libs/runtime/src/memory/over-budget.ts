import { gauge, type Instruments, type Logger, type Metrics } from '../telemetry/index.ts';

export const OVER_BUDGET_METRICS = {
  overBudget: gauge({
    name: 'tandem_memory_over_budget',
    help: 'Is 1 for each rule, alert name or aggregated metric that has given way for lack of memory, with the label that grew.',
    labels: ['kind', 'name', 'tenant', 'cluster', 'label'],
  }),
};

/** A consumer that has given way. What is not known is empty. */
export interface OverBudget {
  readonly kind: 'rule' | 'alert' | 'aggregate';
  /** The name of the rule, alert or metric. */
  readonly name: string;
  readonly tenant: string;
  readonly cluster: string;
  /** The name of the label that grew. */
  readonly label: string;
}

/** Shows what has given way, in the log and in the metric that `doctor`, the console and the shipped alert read. */
export class OverBudgetReport {
  readonly #gauge: Instruments<typeof OVER_BUDGET_METRICS>['overBudget'];
  readonly #logger: Logger;
  /** Several partitions may show the same consumer. */
  readonly #shownBy = new Map<string, Set<symbol>>();

  constructor(metrics: Pick<Metrics, 'instruments'>, logger: Logger) {
    this.#gauge = metrics.instruments(OVER_BUDGET_METRICS).overBudget;
    this.#logger = logger;
  }

  /** Shows a consumer until the returned function is called. */
  show({ kind, name, tenant, cluster, label }: OverBudget): () => void {
    const labels = { kind, name, tenant, cluster, label };
    const key = JSON.stringify(labels);
    const token = Symbol(key);
    const tokens = this.#shownBy.getOrInsertComputed(key, () => new Set()).add(token);
    if (tokens.size === 1) {
      this.#gauge.set(labels, 1);
      const fields = { [kind]: name, tenant, cluster, label };
      this.#logger.warn(fields, 'the memory budget is used up, so a consumer gives way');
    }
    return () => {
      if (!tokens.delete(token) || tokens.size > 0) return;
      this.#shownBy.delete(key);
      this.#gauge.remove(labels);
    };
  }
}

/** Returns the name of the label with the most values among some series. A few dozen of the newest are enough. */
export function grownLabel(series: Iterable<readonly { readonly name: string; readonly value: string }[]>): string {
  const valuesByName = new Map<string, Set<string>>();
  for (const labels of series)
    for (const { name, value } of labels) valuesByName.getOrInsertComputed(name, () => new Set()).add(value);
  let grown = { name: '', values: 1 };
  for (const [name, { size }] of valuesByName) if (size > grown.values) grown = { name, values: size };
  return grown.name;
}
