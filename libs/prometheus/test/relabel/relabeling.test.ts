import { expect, test } from '@jest/globals';

import { createRelabeling, type RelabelRule } from '../../src/relabel/index.ts';

/** Applies a rule to labels written as `a=1 b=2`. */
function relabel(rule: Partial<RelabelRule>, text: string): string {
  const created = createRelabeling({
    action: 'replace',
    sourceLabels: [],
    separator: ';',
    targetLabel: '',
    replacement: '$1',
    expandsLabels: true,
    ...rule,
  });
  if (!created.ok) return created.error;
  const labels = text.split(' ').map((label) => {
    const [name = '', value = ''] = label.split('=');
    return { name, value };
  });
  return (
    created
      .value(labels)
      ?.map(({ name, value }) => `${name}=${value}`)
      .join(' ') ?? 'dropped'
  );
}

const ab = ['a', 'b'];

test.each<[string, Partial<RelabelRule>, string, string]>([
  ['copies', { sourceLabels: ab, targetLabel: 'c' }, 'a=1 b=2', 'a=1 b=2 c=1;2'],
  [
    'replaces a fully matching value',
    { sourceLabels: ['a'], targetLabel: 'a', regex: 'x(.)', replacement: '${1}y' },
    'a=xz',
    'a=zy',
  ],
  ['leaves what it does not match', { sourceLabels: ['a'], targetLabel: 'a', regex: 'x' }, 'a=xz', 'a=xz'],
  ['removes a label with an empty value', { targetLabel: 'a', replacement: '' }, 'a=1 b=2', 'b=2'],
  ['drops a series without labels', { targetLabel: 'a', replacement: '' }, 'a=1', 'dropped'],
  ['interpolates labels', { targetLabel: 'c', replacement: '{{a}}-{{none}}-{{b}}' }, 'a=1 b=2', 'a=1 b=2 c=1--2'],
  [
    'replaces every match',
    { action: 'replace_all', sourceLabels: ['a'], targetLabel: 'a', regex: '-|_', replacement: '.' },
    'a=x-y_z',
    'a=x.y.z',
  ],
  ['keeps', { action: 'keep', sourceLabels: ['a'], regex: '1|2' }, 'a=1', 'a=1'],
  ['keeps nothing else', { action: 'keep', sourceLabels: ['a'], regex: '1|2' }, 'a=12', 'dropped'],
  ['keeps nothing that a condition does not hold for', { action: 'keep', condition: () => false }, 'a=1', 'dropped'],
  ['drops', { action: 'drop', sourceLabels: ['a'], regex: '1' }, 'a=1', 'dropped'],
  ['drops nothing that a condition does not hold for', { action: 'drop', condition: () => false }, 'a=1', 'a=1'],
  [
    'keeps what is equal to the target',
    { action: 'keepequal', sourceLabels: ['a'], targetLabel: 'b' },
    'a=1 b=2',
    'dropped',
  ],
  [
    'drops what is equal to the target',
    { action: 'dropequal', sourceLabels: ['a'], targetLabel: 'b' },
    'a=1 b=1',
    'dropped',
  ],
  ['keeps equal labels', { action: 'keep_if_equal', sourceLabels: ab }, 'a=1 b=1', 'a=1 b=1'],
  ['drops equal labels', { action: 'drop_if_equal', sourceLabels: ab }, 'a=1 b=1', 'dropped'],
  [
    'keeps what is contained',
    { action: 'keep_if_contains', sourceLabels: ['a'], targetLabel: 'b' },
    'a=1 b=012',
    'a=1 b=012',
  ],
  [
    'drops what is contained',
    { action: 'drop_if_contains', sourceLabels: ['a'], targetLabel: 'b' },
    'a=1 b=012',
    'dropped',
  ],
  ['copies labels by their names', { action: 'labelmap', regex: 'x_(.*)' }, 'x_a=1 y=2', 'a=1 x_a=1 y=2'],
  ['renames labels', { action: 'labelmap_all', regex: '_', replacement: '-' }, 'x_a_b=1 y=2', 'x-a-b=1 y=2'],
  ['drops labels', { action: 'labeldrop', regex: 'a|b' }, 'a=1 ab=2', 'ab=2'],
  ['keeps labels', { action: 'labelkeep', regex: 'a|b' }, 'a=1 ab=2', 'a=1'],
  ['lowercases', { action: 'lowercase', sourceLabels: ['a'], targetLabel: 'a' }, 'a=Ab', 'a=ab'],
  ['uppercases', { action: 'uppercase', sourceLabels: ['a'], targetLabel: 'c' }, 'a=Ab', 'a=Ab c=AB'],
])('a rule %s', (_, rule, before, after) => {
  expect(relabel(rule, before)).toBe(after);
});

test('written labels win a collision in the order in which they were first written', () => {
  const base = { action: 'replace', sourceLabels: [], separator: ';' } as const;
  const set = (targetLabel: string, replacement: string): RelabelRule => ({ ...base, targetLabel, replacement });
  const collide: RelabelRule = { ...set('', 'z'), action: 'labelmap' };
  const created = createRelabeling(set('b', 'first'), set('a', 'second'), set('b', 'third'), set('d', ''), collide);
  const labels = ['a', 'b', 'c', 'd'].map((name) => ({ name, value: 'old' }));
  const values = created.ok ? created.value(labels)?.map(({ value }) => value) : undefined;
  expect(values).toEqual(['second', 'third', 'old', 'second']);
});

test('a replacement with labels in it is expanded for each series', () => {
  const rule = { action: 'replace', sourceLabels: [], separator: ';', targetLabel: 'b', expandsLabels: true } as const;
  const created = createRelabeling({ ...rule, replacement: '{{a}}' });
  const copies = ['1', '2'].map((value) => created.ok && created.value([{ name: 'a', value }])?.at(-1)?.value);
  expect(copies).toEqual(['1', '2']);
});
