import { describe, expect, test } from '@jest/globals';

import { cleanUpOpenRuns, runAllSteps, settleAll, withCleanup } from '../../stage/cleanup.ts';

const fails = (message: string): Promise<never> => Promise.reject(new Error(message));

describe('cleanup', () => {
  test('waits for all work, even if some has failed', async () => {
    const done: string[] = [];
    const slow = Promise.resolve()
      .then(() => Promise.resolve())
      .then(() => done.push('slow'));
    await expect(settleAll([fails('early'), slow])).rejects.toThrow('early');
    expect(done).toEqual(['slow']);
    await expect(settleAll([Promise.resolve(1), Promise.resolve('a')])).resolves.toEqual([1, 'a']);
  });

  test('runs every step and throws the first failure', async () => {
    const taken: string[] = [];
    const steps = [() => fails('one'), () => taken.push('two'), () => fails('three'), () => taken.push('four')];
    await expect(runAllSteps(steps)).rejects.toThrow('one');
    expect(taken).toEqual(['two', 'four']);
  });

  test('runs once, after the work or when the test times out', async () => {
    const ends: string[] = [];
    const end = (name: string) => (): Promise<void> => {
      ends.push(name);
      return Promise.resolve();
    };
    await withCleanup(() => Promise.resolve(), end('done'));
    await expect(withCleanup(() => fails('broken'), end('failed'))).rejects.toThrow('broken');
    let resolve: () => void = () => undefined;
    const promise = new Promise<void>((onResolve) => (resolve = onResolve));
    const given = withCleanup(() => promise, end('given up'));
    await cleanUpOpenRuns();
    resolve();
    await given;
    await cleanUpOpenRuns();
    expect(ends).toEqual(['done', 'failed', 'given up']);
  });
});
