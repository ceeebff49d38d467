import { expect, test } from '@jest/globals';
import { type HostProcess, type ProcessEvent } from '@tandem/runtime/lifecycle';

import { RunsAnew } from '../src/commands/runs-anew.ts';

type Listener = (...details: readonly unknown[]) => void;

function host() {
  const exits: number[] = [];
  const listeners = new Map<ProcessEvent, Listener>();
  const fake: HostProcess = {
    on: (event, listener) => listeners.set(event, listener),
    off: (event) => listeners.delete(event),
    exit: (code) => void exits.push(code),
  };
  return { fake, exits, send: (event: ProcessEvent) => listeners.get(event)?.() };
}

const app = { stop: () => Promise.resolve({ incomplete: [] }) };

test('an app that is ended to begin anew does not end the process, and one that ends by itself does', () => {
  const { fake, exits } = host();
  const runs = new RunsAnew(fake);
  runs.endOne(app);
  runs.exit(0);
  expect(exits).toEqual([]);
  expect(runs.again()).toBe(true);
  runs.exit(0);
  expect(exits).toEqual([0]);
  expect(runs.again()).toBe(false);
});

test('a process that is told to end meanwhile ends', () => {
  const { fake, exits, send } = host();
  const runs = new RunsAnew(fake);
  runs.on('SIGTERM', () => undefined);
  runs.endOne(app);
  send('SIGTERM');
  runs.exit(0);
  expect(exits).toEqual([0]);
  expect(runs.again()).toBe(false);
});

test('an app that fails ends the process, whatever was to come', () => {
  const { fake, exits } = host();
  const runs = new RunsAnew(fake);
  runs.endOne(app);
  runs.exit(1);
  expect(exits).toEqual([1]);
});
