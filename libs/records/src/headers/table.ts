// Every header of every topic. The codecs and docs/reference/topics.md come from here.
// A fact belongs in a header only if a reader must decide without the record's value.
import { CLUSTERS_GROUPS } from './groups/clusters.ts';
import { DEDUPED_GROUPS } from './groups/deduped.ts';
import { FORWARD_GROUPS } from './groups/forward.ts';
import { ROLLUP_GROUPS } from './groups/rollup.ts';
import { SAMPLES_GROUPS } from './groups/samples.ts';
import { group, header } from './header.ts';
import { TEXT } from './types.ts';

export const HEADER_GROUPS = {
  common: group('Any record', ['all'], {
    kind: header('kind', TEXT, 'What the value is, unless it is the usual value of its topic.'),
  }),
  ...SAMPLES_GROUPS,
  ...DEDUPED_GROUPS,
  ...CLUSTERS_GROUPS,
  ...ROLLUP_GROUPS,
  ...FORWARD_GROUPS,
};
