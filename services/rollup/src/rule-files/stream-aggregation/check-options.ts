import { type Refuse } from '@tandem/alertmanager/go-yaml';

import { type AggregationNode } from './schema.ts';

/** Matches outputs that produce several series per group. */
const SEVERAL = /^(?:histogram_bucket|quantiles\(.*,.*)$/su;

/** Reports conflicting options. */
export function checkOptions(node: AggregationNode, refuse: Refuse): void {
  const { by, without, keep_metric_names: keepsNames, outputs } = node;
  if (by.length > 0 && without.length > 0) refuse('expected one of by and without, not both', 'without');
  if (keepsNames && (outputs.length !== 1 || outputs.some((output) => SEVERAL.test(output)))) {
    refuse('keep_metric_names: expected one output that is one series', 'keep_metric_names');
  }
}
