// The Avro records that rollup wrote in formats 1 to 7. Each schema stayed the same from its first release on.
import { AvroRecord, type RuleSet, type WindowPart } from '@tandem/records';

function fieldsOf(types: Readonly<Record<string, unknown>>): readonly object[] {
  return Object.entries(types).map(([name, type]) => ({ name, type }));
}

function oldRecord<T>(name: string, fingerprint: string, types: Readonly<Record<string, unknown>>): AvroRecord<T> {
  return new AvroRecord<T>({ fingerprint, schema: { type: 'record', name, fields: fieldsOf(types) } });
}

/** It has the last tick of each group's slowest lane. All else was in headers. */
export const oldProgressRecord = oldRecord<{ readonly groups: Readonly<Record<string, number>> }>(
  'RollupProgress',
  '8659a862930d355a',
  { groups: { type: 'map', values: 'long' } },
);

/** These are its first fields. The last one is today's `tenants`, so only `decodeWith` can read it. */
export const oldPartsRecord = oldRecord<{
  readonly group: string;
  readonly source: number;
  readonly timeMs: number;
  readonly isOpen: boolean;
}>('Parts', '5992ec7ba6d9873d', { group: 'string', source: 'int', timeMs: 'long', isOpen: 'boolean' });

export type OldWindowPart = Omit<WindowPart, 'bytes' | 'save'>;

export const oldWindowPartRecord = oldRecord<OldWindowPart>('WindowPart', '10be025f9d467f3f', {
  stage: 'string',
  layout: 'int',
  partition: 'int',
  writer: 'string',
  level: 'int',
  fromMs: 'long',
  keepMs: 'long',
  fromOffset: 'long',
  untilOffset: 'long',
  records: 'int',
});

export const oldRuleSetRecord = oldRecord<Omit<RuleSet, 'storedNames'>>('RuleSet', '819e5845e6699b49', {
  name: 'string',
  origin: 'string',
  tenant: ['null', 'string'],
  isPerCluster: 'boolean',
  text: ['null', 'string'],
  problem: ['null', 'string'],
});
