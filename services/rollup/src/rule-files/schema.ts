import {
  FAILED,
  given,
  integer,
  list,
  optional,
  parsed,
  struct,
  type StructOf,
  text,
  textMap,
  type Type,
} from '@tandem/alertmanager/go-yaml';
import { formatPrometheusDuration, parsePrometheusDuration } from '@tandem/prometheus/series';

/** An optional Prometheus duration, in ms. */
const duration = parsed<number | undefined>({
  name: 'a duration',
  zero: undefined,
  isZero: (ms) => ms === undefined,
  parse: parsePrometheusDuration,
  format: (ms) => formatPrometheusDuration(ms ?? 0),
});

const ruleFields = {
  record: given(text),
  alert: given(text),
  expr: given(text),
  for: given(duration),
  keep_firing_for: given(duration),
  labels: given(textMap),
  annotations: given(textMap),
};

export type RuleNode = StructOf<typeof ruleFields>;

const groupFields = {
  name: given(text),
  interval: given(duration),
  query_offset: given(duration),
  limit: given(integer),
  labels: given(textMap),
  rules: given(givenItems<RuleNode>(struct({ name: 'a rule', fields: ruleFields }))),
};

export type GroupNode = StructOf<typeof groupFields>;

const fileFields = { groups: given(givenItems<GroupNode>(struct({ name: 'a group', fields: groupFields }))) };

/** The schema of a Prometheus 3.14 rule file. */
export const ruleFile = struct({ name: 'a rule file', fields: fileFields });

export type RuleFileNode = StructOf<typeof fileFields>;

/** A list that skips empty items (`- `), as Prometheus does. */
function givenItems<T>(item: Type<T>): Type<readonly T[]> {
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
