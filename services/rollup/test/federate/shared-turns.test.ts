import { setImmediate as nextTurn } from 'node:timers/promises';

import { expect, test } from '@jest/globals';

import { SharedTurns } from '../../src/federate/shared-turns.ts';

const NEVER = new AbortController().signal;

class Desk {
  readonly #turns = new SharedTurns<string>();
  readonly begun: { readonly key: string; readonly signal: AbortSignal; end(): void }[] = [];

  ask(key: string, signal = NEVER): Promise<string> {
    return this.#turns.take(key, signal, (abandoned) => {
      const { promise, resolve } = Promise.withResolvers<string>();
      const result = `${key} ${this.begun.length}`;
      this.begun.push({ key, signal: abandoned, end: () => resolve(result) });
      return promise;
    });
  }

  /** Ends the running turn, and lets the next begin. */
  async endTurn(): Promise<void> {
    this.begun.at(-1)?.end();
    await nextTurn();
  }
}

test('callers take turns, and those with one key share a turn that has not begun', async () => {
  const desk = new Desk();
  const first = desk.ask('a');
  await nextTurn();
  const others = [desk.ask('a'), desk.ask('b'), desk.ask('a')];
  await nextTurn();
  expect(desk.begun).toHaveLength(1);
  for (let turn = 0; turn < 3; turn++) await desk.endTurn();
  expect(await Promise.all([first, ...others])).toEqual(['a 0', 'a 1', 'b 2', 'a 1']);
});

test('a turn is given up only when all its callers have gone', async () => {
  const desk = new Desk();
  const first = new AbortController();
  const second = new AbortController();
  const gone = Promise.allSettled([
    desk.ask('a', first.signal),
    desk.ask('a', second.signal),
    desk.ask('b', first.signal),
  ]);
  await nextTurn();
  first.abort();
  await nextTurn();
  expect(desk.begun[0]?.signal.aborted).toBe(false);
  second.abort();
  await gone;
  expect(desk.begun[0]?.signal.aborted).toBe(true);
  const later = desk.ask('b');
  await desk.endTurn();
  await desk.endTurn();
  expect(await later).toBe('b 1');
});
