import { type Refuse } from '@tandem/alertmanager/go-yaml';

import { type AggregationNode } from './schema.ts';

/** Outputs that are several series of a group. */
const SEVERAL = /^(?:histogram_bucket|quantiles\(.*,.*)$/su;

/** Says which options do not go together. */
export function checkOptions(node: AggregationNode, refuse: Refuse): void {
  const { by, without, keep_metric_names: keepsNames, outputs } = node;
  if (by.length > 0 && without.length > 0) refuse('expected one of by and without, not both', 'without');
  if (keepsNames && (outputs.length !== 1 || outputs.some((output) => SEVERAL.test(output)))) {
    refuse('keep_metric_names: expected one output that is one series', 'keep_metric_names');
  }
}
