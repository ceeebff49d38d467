// The keys that Thanos, Mimir and vmalert add to Prometheus' rule files.
import { anyValue, type AnyValue, type Decoding, type Field, omitEmpty, type Problem } from '@tandem/go/yaml';

interface OtherKey {
  readonly of: 'Thanos' | 'Mimir' | 'vmalert';
  /** Says how Tandem's results would differ from that ruler's with this value, if they would. */
  readonly difference?: (value: AnyValue) => string | undefined;
}

/** These parameters of vmalert's queries only concern caches, partial answers and time limits. */
const HARMLESS_PARAMS = new Set(['nocache', 'denyPartialResponse', 'deny_partial_response', 'timeout']);
const PER_TENANT = 'Tandem evaluates each rule for each tenant apart';

const FILE_KEYS = { namespace: { of: 'Mimir' } } satisfies Record<string, OtherKey>;

const GROUP_KEYS = {
  partial_response_strategy: { of: 'Thanos' },
  align_evaluation_time_on_interval: { of: 'Mimir' },
  source_tenants: { of: 'Mimir', difference: unlessEmpty(`it reads several tenants together, and ${PER_TENANT}`) },
  remote_write: { of: 'Mimir', difference: unlessEmpty('results go to forward.targets, not to URLs of a group') },
  concurrency: { of: 'vmalert' },
  debug: { of: 'vmalert' },
  eval_alignment: { of: 'vmalert' },
  notifier_headers: { of: 'vmalert' },
  tenant: { of: 'vmalert', difference: unlessEmpty(`it selects one tenant, and ${PER_TENANT}`) },
  headers: { of: 'vmalert', difference: unlessEmpty(`a header can select a tenant, and ${PER_TENANT}`) },
  type: {
    of: 'vmalert',
    difference: (value) => (value === 'prometheus' || value === '' ? undefined : 'Tandem evaluates only PromQL'),
  },
  eval_offset: {
    of: 'vmalert',
    difference: (value) =>
      value === 0n || (typeof value === 'string' && /^(?:0+[a-z]*)+$/u.test(value))
        ? undefined
        : 'it moves the evaluations, and Tandem evaluates at multiples of the interval',
  },
  params: {
    of: 'vmalert',
    difference: (value) => {
      const names = value instanceof Map ? Array.from(value.keys(), String) : [];
      const changing = names.filter((name) => !HARMLESS_PARAMS.has(name));
      return changing.length === 0 ? undefined : `Tandem sends no query that ${changing.join(' or ')} could change`;
    },
  },
} satisfies Record<string, OtherKey>;

const RULE_KEYS = {
  debug: { of: 'vmalert' },
  update_entries_limit: { of: 'vmalert' },
} satisfies Record<string, OtherKey>;

/** The fields to add to the schema of a file, a group and a rule. */
export const OTHER_FIELDS = { file: fieldsOf(FILE_KEYS), group: fieldsOf(GROUP_KEYS), rule: fieldsOf(RULE_KEYS) };

type Node = Readonly<Record<string, unknown>>;

/** Refuses each key that would change a result, and gives one warning for all the others. */
export function checkOtherKeys(
  file: Node & { readonly groups: readonly (Node & { readonly rules: readonly Node[] })[] },
  decoding: Decoding,
): void {
  const passedOver = new Map<string, Omit<Problem, 'message'>>();
  const check = (node: Node, keys: Readonly<Record<string, OtherKey>>): void => {
    for (const [key, { of, difference }] of Object.entries(keys)) {
      const value = node[key] as AnyValue;
      if (anyValue.isZero(value)) continue;
      const at = decoding.positionOf(node, key);
      const reason = difference?.(value);
      const name = `${key} (${of})`;
      if (reason !== undefined) decoding.fail(at, `${name} is not supported: ${reason}`);
      else if (!passedOver.has(name)) passedOver.set(name, at);
    }
  };
  check(file, FILE_KEYS);
  for (const group of file.groups) {
    check(group, GROUP_KEYS);
    for (const rule of group.rules) check(rule, RULE_KEYS);
  }
  const [first] = [...passedOver.values()].sort((a, b) => a.line - b.line);
  if (first === undefined) return;
  const names = [...passedOver.keys()].join(', ');
  decoding.warn(first, `keys of other rulers are passed over, which changes no result: ${names}`);
}

function fieldsOf<Key extends string>(keys: Readonly<Record<Key, OtherKey>>): Record<Key, Field<AnyValue>> {
  const fields = Object.keys(keys).map((key) => [key, omitEmpty(anyValue)]);
  return Object.fromEntries(fields) as Record<Key, Field<AnyValue>>;
}

function unlessEmpty(reason: string): (value: AnyValue) => string | undefined {
  return (value) => (value === '' || (Array.isArray(value) && value.length === 0) ? undefined : reason);
}
