import { type Decoding, type Problem } from '@tandem/alertmanager/go-yaml';

import { type AggregationNode } from './schema.ts';

/** Options that are accepted but have no effect, with the reason. */
const NEEDLESS: readonly (readonly [keyof AggregationNode, string])[] = [
  ['enable_windows', 'a sample always counts in the window of its own time'],
  ['ignore_old_samples', 'a sample never counts in a later window than that of its own time'],
  ['flush_on_shutdown', 'a restart cuts no window off'],
  ['ignore_first_intervals', 'the first window is complete: samples before the start are in the log'],
];

/** Returns informational notes about an entry's options. */
export function notesOn(node: AggregationNode, decoding: Decoding): readonly Problem[] {
  const notes = NEEDLESS.map(([key, why]) => [key, `${key} is not needed: ${why}`] as const);
  const named = [['keep_metric_names', 'keep_metric_names is for /federate alone, not for targets']] as const;
  return [...notes, ...named]
    .filter(([key]) => Boolean(node[key]))
    .map(([key, message]) => ({ ...decoding.positionOf(node, key), message }));
}
