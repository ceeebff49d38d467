import { setImmediate } from 'node:timers/promises';

import { expect, test } from '@jest/globals';

import { Cached } from '../../src/admin/client/cached.ts';

class Source {
  nowMs = 0;
  readonly loads: { resolve: (value: string) => void; reject: (error: Error) => void }[] = [];
  readonly cached = new Cached(
    () => new Promise<string>((resolve, reject) => void this.loads.push({ resolve, reject })),
    () => this.nowMs,
  );

  async finish(index: number, value: string, atMs: number): Promise<void> {
    this.nowMs = atMs;
    this.loads[index]?.resolve(value);
    await setImmediate();
  }
}

test('readers share a load, and rest for ten times as long as it took', async () => {
  const source = new Source();
  const first = [source.cached.get(), source.cached.get()];
  await source.finish(0, 'old', 500);
  expect(await Promise.all(first)).toEqual(['old', 'old']);
  source.nowMs = 5499;
  await source.cached.get();
  expect(source.loads).toHaveLength(1);
  source.nowMs = 5500;
  expect(await Promise.all([source.cached.get(), source.cached.get()])).toEqual(['old', 'old']);
  expect(source.loads).toHaveLength(2);
});

test('the result of an earlier visit is not shown', async () => {
  const source = new Source();
  void source.cached.get();
  await source.finish(0, 'old', 0);
  source.nowMs = 60_000;
  const later = source.cached.get();
  await source.finish(1, 'new', 60_000);
  expect(await later).toBe('new');
});

test('a load from before a change does not replace the one after it', async () => {
  const source = new Source();
  void source.cached.get();
  void source.cached.refresh();
  await source.finish(1, 'after', 0);
  await source.finish(0, 'before', 0);
  expect(await source.cached.get()).toBe('after');
});

test('a failure replaces the result', async () => {
  const source = new Source();
  void source.cached.get();
  await source.finish(0, 'old', 0);
  const failing = source.cached.refresh();
  source.loads[1]?.reject(new Error('away'));
  await expect(failing).rejects.toThrow('away');
  await expect(source.cached.get()).rejects.toThrow('away');
});
