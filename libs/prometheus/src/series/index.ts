export { fingerprintOf, LabelHasher, toHex, type Fingerprint } from './fingerprint.ts';
export { compareText } from './compare-text.ts';
export { formatPrometheusDuration, parsePrometheusDuration } from './duration.ts';
export { Int32List } from './int32-list.ts';
export { type Label } from './label.ts';
export {
  anchored,
  compileAnchored,
  compilePattern,
  createMatcher,
  MATCH_TYPES,
  type Matcher,
  type MatchType,
} from './matcher.ts';
export { failure, success, type Outcome } from './outcome.ts';
export { type SampleList } from './sample-list.ts';
export { MAX_SHARDS, shardOf } from './shard.ts';
export { SeriesTable, type SampleOrder, type SeriesTableOptions } from './series-table.ts';
export { isStaleMarker, STALE_MARKER_HIGH, STALE_MARKER_LOW } from './stale-marker.ts';
export { readQuoted, type QuotedText } from './quoted-text.ts';
export { patternSizeProblem } from './pattern-size.ts';
export { SampleSet } from './sample-set.ts';
