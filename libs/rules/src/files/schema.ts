import { formatPrometheusDuration, parsePrometheusDuration } from '@tandem/go/time';
import {
  FAILED,
  integer,
  list,
  omitEmpty,
  optional,
  parsed,
  struct,
  type StructOf,
  text,
  textMap,
  type Type,
} from '@tandem/go/yaml';

import { OTHER_FIELDS } from './other-rulers.ts';

/** An optional Prometheus duration, in ms. */
export const duration = parsed<number | undefined>({
  name: 'a duration',
  zero: undefined,
  isZero: (ms) => ms === undefined,
  parse: parsePrometheusDuration,
  format: (ms) => formatPrometheusDuration(ms ?? 0),
});

const metadataFields = { help: omitEmpty(text), type: omitEmpty(text), unit: omitEmpty(text) };

const ruleFields = {
  record: omitEmpty(text),
  alert: omitEmpty(text),
  expr: omitEmpty(text),
  for: omitEmpty(duration),
  keep_firing_for: omitEmpty(duration),
  labels: omitEmpty(textMap),
  annotations: omitEmpty(textMap),
  // Prometheus uses it only behind feature flags.
  metadata: omitEmpty(optional(struct({ name: 'the metadata of a rule', fields: metadataFields }))),
  ...OTHER_FIELDS.rule,
};

export type RuleNode = StructOf<typeof ruleFields>;

const groupFields = {
  name: omitEmpty(text),
  interval: omitEmpty(duration),
  query_offset: omitEmpty(duration),
  limit: omitEmpty(integer),
  labels: omitEmpty(textMap),
  rules: omitEmpty(listSkippingEmpty<RuleNode>(struct({ name: 'a rule', fields: ruleFields }))),
  // These are Mimir's and vmalert's names for `query_offset`.
  evaluation_delay: omitEmpty(duration),
  eval_delay: omitEmpty(duration),
  ...OTHER_FIELDS.group,
};

export type GroupNode = StructOf<typeof groupFields>;

const fileFields = {
  groups: omitEmpty(listSkippingEmpty<GroupNode>(struct({ name: 'a group', fields: groupFields }))),
  ...OTHER_FIELDS.file,
};

/** The schema of a Prometheus 3.17 rule file. */
export const ruleFile = struct({ name: 'a rule file', fields: fileFields });

export type RuleFileNode = StructOf<typeof fileFields>;

/** A list that skips empty items (`- `), as Prometheus does. */
export function listSkippingEmpty<T>(item: Type<T>): Type<readonly T[]> {
  const all = list(optional(item));
  return {
    name: all.name,
    zero: () => [],
    isZero: (value) => value.length === 0,
    decode: (node, decoding) => {
      const values = all.decode(node, decoding, []);
      return values === FAILED ? FAILED : values.filter((value) => value !== undefined);
    },
    encode: (value) => all.encode(value),
  };
}
