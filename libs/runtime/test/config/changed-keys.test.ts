import { describe, expect, test } from '@jest/globals';

import { changedKeys, Secret } from '../../src/config/index.ts';

describe('changed keys', () => {
  test('are listed by path, including added and removed keys', () => {
    const before = { log: { level: 'info' }, dedup: { timeout: 1, old: true } };
    const after = { log: { level: 'info' }, dedup: { timeout: 2, fresh: true } };
    expect(changedKeys(before, after)).toEqual(['dedup.timeout', 'dedup.old', 'dedup.fresh']);
    expect(changedKeys(before, before)).toEqual([]);
  });

  test('secrets are compared by content, including in lists', () => {
    const of = (url: string, password: string) => ({
      targets: [{ url: new Secret(url) }],
      password: new Secret(password),
    });
    expect(changedKeys(of('a', 'p'), of('a', 'p'))).toEqual([]);
    expect(changedKeys(of('a', 'p'), of('b', 'q'))).toEqual(['targets', 'password']);
  });

  test('URLs are compared by their text', () => {
    const of = (text: string) => ({ url: new URL(text) });
    expect(changedKeys(of('http://a/'), of('http://a/'))).toEqual([]);
    expect(changedKeys(of('http://a/'), of('http://b/'))).toEqual(['url']);
  });
});
