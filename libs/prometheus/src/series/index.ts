export { ArrivalClock, type ClockReading } from './arrival-clock.ts';
export { type DeclaredNames, isOnlyLabel, matchesAny, type NameRole, type RoleOf, rolesOf } from './cluster-names.ts';
export { type Fingerprint, fingerprintOf, MAX_SHARDS, shardOf, toHex } from './fingerprint.ts';
export { Int32List } from './int32-list.ts';
export { compareText } from '@tandem/go/strings';
export { LabelBlock, type LabelFormat, setVarint, varintSize } from './label-block.ts';
export { LabelHasher } from './label-hasher.ts';
export { LabelReader, sharedLabel } from './shared-label.ts';
export { type Label } from './label.ts';
export {
  anchored,
  compileAnchored,
  compilePattern,
  createMatcher,
  MATCH_TYPES,
  type Matcher,
  type MatchType,
  patternSize,
  patternSizeProblem,
} from './matcher.ts';
export { MatcherSet } from './matcher-set.ts';
export {
  agentOfSeries,
  clusterOfSeries,
  labelsOfCluster,
  type NameParts,
  namingLabels,
  operatorName,
  pairOfSeries,
  partialNamesOf,
  partsOfName,
  partsOfSeries,
  POD_LABEL,
  RESOURCE_LABEL,
  SITE_LABEL,
  siteOfPair,
} from './operator-names.ts';
export { failure, type Outcome, success } from '@tandem/go/outcome';
export { SampleSet } from './sample-set.ts';
export {
  ActiveTime,
  BATCH_DEADLINE_MS,
  CLOCKS_APART_MS,
  FAR_AHEAD_MS,
  isFarAhead,
  LONGEST_INTERVAL_MS,
  QUEUE_RETRY_MS,
  QUEUES_APART_MS,
  SLOWEST_SCRAPE_MS,
  vouchedAtMs,
} from './sender-times.ts';
export { HOLE_INTERVALS, MAX_SOURCES, type SampleOrder, SeriesTable, SHORTEST_INTERVAL_MS } from './series-table.ts';
export { isStaleMarker, STALE_MARKER_HIGH, STALE_MARKER_LOW } from './stale-marker.ts';
export { mayBeStartTime, ranSideBySide, START_TIME } from './start-time.ts';
export { isStaleAt, type SampleList } from './sample-list.ts';
