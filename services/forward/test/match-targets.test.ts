import { expect, test } from '@jest/globals';
import { decodeRegistry, encodeRegistry, nameOfTarget, type TargetRegistry } from '@tandem/admin/log/target-registry';

import { type Candidate, matchTargets } from '../src/identity/match-targets.ts';

/** Reads `name=store`, whose first letter is its place, with `@host`, `+start_from`, and `!` if the group of that name has a position. */
function candidateOf(text: string): Candidate {
  const [, name = '', store = '', host = '', startFrom = '', mark] =
    /^(\w+)=(\w+)(?:@(\w+))?(?:\+(\w+))?(!)?$/u.exec(text) ?? [];
  const place = store.slice(0, 1);
  return {
    name,
    store,
    place,
    address: place,
    host,
    startFrom,
    startMs: startFrom === 'now' ? 1 : 0,
    hasPosition: mark !== undefined,
  };
}

function registered(configurations: readonly string[]): TargetRegistry {
  return configurations.reduce<TargetRegistry>((registry, text) => {
    const targets = text === '' ? [] : text.split(' ').map(candidateOf);
    return decodeRegistry(encodeRegistry(matchTargets(registry, targets)));
  }, []);
}

// prettier-ignore
test.each<[string, readonly string[], Record<string, string>]>([
  ['a new name keeps the ID', ['a=x', 'b=x'], { b: 'a' }],
  ['a new URL keeps the ID', ['a=x', 'a=y'], { a: 'a' }],
  ['a new name and then a new URL keep it', ['a=x', 'b=x', 'b=y', 'b=y'], { b: 'a' }],
  ['both at once make a new target', ['a=x', 'b=y'], { b: 'b' }],
  ['a rename can be taken back', ['a=x', 'b=x', 'a=x!'], { a: 'a' }],
  ['two targets can swap their names', ['a=x b=y', 'a=y! b=x!'], { a: 'b', b: 'a' }],
  ['a name can pass to a new store', ['a=x', 'a=y! old=x'], { old: 'a', a: 'a.2' }],
  ['an instance with the old file changes no ID', ['a=x', 'a=y! old=x', 'a=x!', 'a=y! old=x'], { old: 'a', a: 'a.2' }],
  ['a trial can take over the name of a store that goes', ['main=x trial=y', 'main=y!'], { main: 'trial' }],
  ['a URL that a removed target had is only a new URL', ['main=x trial=y', 'main=x', 'main=y'], { main: 'main' }],
  ['a copy of a target that stays is new', ['a=x', 'b=x a=x'], { a: 'a', b: 'b' }],
  ['a new name along with other series keeps the ID', ['a=x', 'b=x2'], { b: 'a' }],
  ['a removed target comes back by its name, also with other series', ['a=x', '', 'a=x2'], { a: 'a' }],
  ['another store under the name of a removed target is new', ['a=x', '', 'a=y'], { a: 'a.2' }],
  ['a removed target comes back by its store', ['a=x', '', 'b=x'], { b: 'a' }],
  ['it begins anew if it comes back with a start', ['a=x', '', 'a=x+now', 'a=x+now'], { a: 'a.2' }],
  ['a start along with a new name makes a new target', ['a=x', 'b=x+oldest'], { b: 'b' }],
  ['a start that is left over does not', ['a=x+now', 'b=x+now'], { b: 'a' }],
  ['a start does not move a target', ['a=x', 'a=x+now'], { a: 'a' }],
  ['a store on the loopback address of another machine is another', ['a=x@one', 'b=x@two', 'a=x@one'], { a: 'a' }],
  ['and its target is new', ['a=x@one', 'b=x@two'], { b: 'b' }],
  ['a second machine follows a rename that the first has registered', ['a=x@one', 'b=x@one', 'b=x@two'], { b: 'a' }],
  ['a target that the registry has lost keeps its position', ['a=x!', 'b=x!'], { b: 'b' }],
])('%s', (_, configurations, ids) => {
  const configured = registered(configurations).filter(({ isRemoved }) => !isRemoved);
  expect(Object.fromEntries(configured.map(({ name, id }) => [name, id]))).toEqual(ids);
});

test('a removed target does not pass for the one that has its name now', () => {
  const registry = registered(['a=x', '', 'a=y+now']);
  expect([nameOfTarget(registry, 'a'), nameOfTarget(registry, 'a.2')]).toEqual(['a (removed)', 'a']);
});

test('a registry that is too long keeps the renamed targets', () => {
  const others = Array.from({ length: 300 }, (_, number) => `t${number}=s${number}`).join(' ');
  expect(registered(['a=x', `${others} b=x`])[0]).toMatchObject({ id: 'a', name: 'b' });
});
