import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

import { covering, FAMILY_LABELS, type Labels, listsOf, type Selector, without } from '../servers/selectors.ts';
import type { Listed } from '../servers/server.ts';
import type { Joined, Sides } from '../servers/sides.ts';

/** Lists the series of some families of one job. It also finds the other combinations of their metrics and instances. */
export async function* listFamilies(
  sides: Sides,
  scope: Selector,
  families: readonly Labels[],
): AsyncGenerator<readonly Joined<Listed>[]> {
  for (const some of batchesBy(METRIC_NAME, families).flatMap((batch) => batchesBy('instance', batch))) {
    const selector = [...without(scope, FAMILY_LABELS), ...covering(some, [...FAMILY_LABELS, ...sides.pairLabels])];
    yield* sides.gather(selector, { ask: (server, matchers) => server.list(matchers) });
  }
}

function batchesBy(name: string, families: readonly Labels[]): readonly (readonly Labels[])[] {
  return listsOf([...new Set(families.map((labels) => labelValue(labels, name)))])
    .map((list) => new Set(list))
    .map((values) => families.filter((labels) => values.has(labelValue(labels, name))));
}
