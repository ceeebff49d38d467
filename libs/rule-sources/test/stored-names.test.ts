import { expect, test } from '@jest/globals';
import type { RuleSet } from '@tandem/records';
import { readRuleFile } from '@tandem/rules/files';
import type { RuleGroup } from '@tandem/rules/planning';

import { continueNames, type NamedGroup, type StoredNames, withStoredName } from '../src/config/stored-names.ts';
import { withNamesAfter } from '../src/sets/keeper.ts';

/** The metrics that each group records, by its `file;name`. */
type Version = Readonly<Record<string, string>>;

/** Returns what the log calls the groups of the last version. */
function namesAtEnd(versions: readonly Version[]): readonly string[] {
  let before: readonly NamedGroup[] = [];
  for (const version of versions) {
    const after = Object.entries(version).map(([key, metrics]): NamedGroup => {
      const [file = '', name = ''] = key.split(';');
      return { file, name, scope: '', outputs: metrics.split(' ') };
    });
    const names: StoredNames = continueNames(before, after);
    before = after.map((group) => withStoredName(group, names));
  }
  return before.map((group) => group.storedAs ?? group).map(({ file, name }) => `${file};${name}`);
}

test.each<[string, readonly Version[], readonly string[]]>([
  ['an edited group keeps its name', [{ 'f;a': 'x' }, { 'f;a': 'y' }], ['f;a']],
  ['so does one whose file is renamed as it is edited', [{ 'f;a': 'x' }, { 'g;a': 'y' }], ['f;a']],
  ['and one that is renamed twice', [{ 'f;a': 'x' }, { 'g;a': 'x' }, { 'g;b': 'x y' }], ['f;a']],
  ['one that has nothing in common is new', [{ 'f;a': 'x' }, { 'f;b': 'y' }], ['f;b']],
  [
    'one that takes a rule from a group that stays is new',
    [{ 'f;a': 'x y' }, { 'f;b': 'x', 'f;a': 'y' }],
    ['f;b', 'f;a'],
  ],
  ['the larger half of a split goes on', [{ 'f;a': 'x y z' }, { 'f;b': 'x', 'f;c': 'y z' }], ['f;b', 'f;a']],
  [
    'rules count more than names',
    [
      { 'f;a': 'x', 'f;b': 'y' },
      { 'g;a': 'y', 'g;b': 'x' },
    ],
    ['f;b', 'f;a'],
  ],
  [
    'a name that is used again is told apart',
    [{ 'f;a': 'x' }, { 'f;b': 'x' }, { 'f;a': 'y', 'f;b': 'x' }],
    ['f~2;a', 'f;a'],
  ],
])('%s', (_, versions, expected) => {
  expect(namesAtEnd(versions)).toEqual(expected);
});

const TEXT = JSON.stringify({ groups: [{ name: 'g', rules: [{ record: 'x', expr: 'up' }] }] });

function setsOf(tenant: string, name: string): ReadonlyMap<string, RuleSet> {
  return new Map([
    [name, { name, tenant, origin: '*', isPerCluster: false, text: TEXT, problem: null, storedNames: {} }],
  ]);
}

function groupsOf(sets: readonly RuleSet[]): readonly RuleGroup[] {
  return sets.flatMap(({ name, text, storedNames }) => {
    const read = readRuleFile(text ?? '', name, { intervalMs: 60_000, queryOffsetMs: 0, withAlerting: true });
    return read.ok ? read.groups.map((group) => withStoredName(group, storedNames)) : [];
  });
}

test('the groups of a renamed set keep their names, unless it goes to another tenant', () => {
  const renamed = withNamesAfter(setsOf('a', 'first'), setsOf('a', 'second'), { groupsOf });
  expect(withNamesAfter(renamed, setsOf('a', 'second'), { groupsOf })).toEqual(renamed);
  expect(withNamesAfter(renamed, setsOf('a', 'third'), { groupsOf }).get('third')?.storedNames).toEqual({
    'third;g': { file: 'first', name: 'g' },
  });
  expect(withNamesAfter(renamed, setsOf('b', 'third'), { groupsOf })).toEqual(setsOf('b', 'third'));
});
