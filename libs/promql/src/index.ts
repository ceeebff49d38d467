export { FingerprintMap } from './values/fingerprint-map.ts';
export {
  distinct,
  except,
  filterLabels,
  groupByLabels,
  groupingFilter,
  intersect,
  isSelected,
  type LabelFilter,
  labelsFromTexts,
  labelsKey,
  labelsOf,
  labelsToTexts,
  labelValue,
  matchesAll,
  NO_LABELS,
  renameLabel,
  seriesKey,
  sortedByName,
  sortedLabels,
  TYPE_AND_UNIT,
  withLabels,
  WITHOUT_METADATA,
  WITHOUT_NAME,
  WITHOUT_TYPE_AND_UNIT,
} from './values/grouping.ts';
export { SeriesSet } from './values/series-set.ts';
export { compareValues, type Element, EvaluationError, joined, type LastRecorded, type Value } from './values/value.ts';
