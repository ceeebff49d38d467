import { expect, test } from '@jest/globals';
import { App, type Component } from '@tandem/runtime/lifecycle';

import { stoppingEarly } from '../src/compose/stopping-early.ts';

const SILENT = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

function component(name: string, stop: () => Promise<void> | void): Component {
  return { name, start: () => undefined, stop };
}

test('a component that stops early goes on while others stop, and is waited for', async () => {
  const told: string[] = [];
  let end: () => void = () => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  const early = stoppingEarly(
    component('early', async () => {
      told.push('early begins');
      await ended;
      told.push('early ends');
    }),
  );
  const log = component('log', () => void told.push('log'));
  // It can only stop after the early one was told to.
  const other = component('other', () => {
    told.push('other');
    end();
  });
  const app = new App({ components: [log, early.component, other, early.last], logger: SILENT });
  await app.start();
  expect(await app.stop()).toEqual({ incomplete: [] });
  expect(told).toEqual(['early begins', 'other', 'early ends', 'log']);
});

test('a component that fails to stop early is told of once, in its place', async () => {
  const early = stoppingEarly(component('early', () => Promise.reject(new Error('no'))));
  const app = new App({ components: [early.component, early.last], logger: SILENT });
  await app.start();
  expect(await app.stop()).toEqual({ incomplete: ['early'] });
});
