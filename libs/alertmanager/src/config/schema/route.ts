import {
  always,
  type Decoding,
  type Field,
  flag,
  listOf,
  omitEmpty,
  optional,
  optionalList,
  type Refuse,
  struct,
  type StructOf,
  type StructType,
  text,
  textMap,
  texts,
  type Type,
} from '@tandem/go/yaml';
import type { Matcher } from '@tandem/prometheus/series';

import { isClassicLabelName, isLabelName } from '../../labels/label-set.ts';
import { matcherModeOf } from './matcher-mode.ts';
import { duration, labelSet, matchers, matchExpressions } from './values.ts';

/** The `group_by` wildcard. */
export const ALL_LABELS = '...';

/** Durations are in ms. */
export interface RouteConfig {
  readonly receiver: string;
  readonly group_by: readonly string[] | undefined;
  readonly match: ReadonlyMap<string, string>;
  readonly match_re: ReadonlyMap<string, string>;
  readonly matchers: readonly Matcher[];
  readonly mute_time_intervals: readonly string[];
  readonly active_time_intervals: readonly string[];
  readonly continue: boolean;
  readonly routes: readonly RouteConfig[];
  readonly group_wait: number | undefined;
  readonly group_interval: number | undefined;
  readonly repeat_interval: number | undefined;
  readonly labels: ReadonlyMap<string, string>;
}

type RouteFields = { readonly [Key in keyof RouteConfig]: Field<RouteConfig[Key]> };

/** Refers to `route` lazily, because the schema is recursive. */
const nested: Type<RouteConfig> = {
  name: 'routes',
  zero: () => route.zero(),
  isZero: (value) => route.isZero(value),
  decode: (node, decoding) => route.decode(node, decoding, route.zero()),
  encode: (value) => route.encode(value),
};

export const route: StructType<RouteFields> = struct<RouteFields>({
  name: 'route',
  fields: {
    receiver: omitEmpty(text),
    group_by: omitEmpty(optionalList(text)),
    match: omitEmpty(textMap),
    match_re: omitEmpty(matchExpressions),
    matchers: omitEmpty(matchers),
    mute_time_intervals: omitEmpty(texts),
    active_time_intervals: omitEmpty(texts),
    continue: always(flag),
    routes: omitEmpty(listOf(nested, 'missing route: an item of routes is empty')),
    group_wait: omitEmpty(optional(duration)),
    group_interval: omitEmpty(optional(duration)),
    repeat_interval: omitEmpty(optional(duration)),
    labels: omitEmpty(labelSet),
  },
  check: (value, refuse, decoding) => {
    for (const name of value.match.keys()) {
      if (!isClassicLabelName(name)) refuse(`invalid label name "${name}"`, 'match');
    }
    checkGroupBy(value.group_by ?? [], refuse, decoding);
    for (const key of ['group_interval', 'repeat_interval'] as const) {
      if (value[key] === 0) refuse(`${key} cannot be zero`, key);
    }
  },
});

function checkGroupBy(names: readonly string[], refuse: Refuse, decoding: Decoding): void {
  const labels = names.filter((name) => name !== ALL_LABELS);
  for (const name of labels) {
    if (!isLabelName(name, matcherModeOf(decoding)))
      refuse(`invalid label name "${name}" in group_by list`, 'group_by');
  }
  if (labels.length > 0 && labels.length < names.length) {
    refuse('cannot have wildcard group_by (`...`) and other labels at the same time', 'group_by');
  }
  for (const [index, name] of labels.entries()) {
    if (labels.indexOf(name) < index) refuse(`duplicated label "${name}" in group_by`, 'group_by');
  }
}

const inhibitFields = {
  name: omitEmpty(text),
  source_match: omitEmpty(textMap),
  source_match_re: omitEmpty(matchExpressions),
  source_matchers: omitEmpty(matchers),
  target_match: omitEmpty(textMap),
  target_match_re: omitEmpty(matchExpressions),
  target_matchers: omitEmpty(matchers),
  equal: omitEmpty(texts),
};

export type InhibitRuleConfig = StructOf<typeof inhibitFields>;

export const inhibitRule = struct({
  name: 'inhibit_rules',
  fields: inhibitFields,
  check: (value, refuse, decoding) => {
    for (const key of ['source_match', 'target_match'] as const) {
      for (const name of value[key].keys()) {
        if (!isClassicLabelName(name)) refuse(`invalid label name "${name}"`, key);
      }
    }
    for (const name of value.equal) {
      if (!isLabelName(name, matcherModeOf(decoding))) refuse(`invalid label name "${name}" in equal list`, 'equal');
    }
  },
});
