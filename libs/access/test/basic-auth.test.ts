import { setImmediate } from 'node:timers/promises';

import { beforeEach, expect, test } from '@jest/globals';
import { Secret } from '@tandem/runtime/config';

import { BasicAuth } from '../src/users/basic-auth.ts';

let auth: BasicAuth;
/** The passwords that were compared, in order. */
let compared: string[];
/** Comparisons end once it resolves. */
let gate: Promise<void>;

beforeEach(() => {
  compared = [];
  gate = Promise.resolve();
  auth = new BasicAuth(async (password, hash) => {
    compared.push(password);
    await gate;
    return hash === `hash of ${password}`;
  });
  setUsers(['alice', 'bob']);
});

/** Each user's password is its name. */
function setUsers(users: readonly string[]): void {
  auth.setUsers(Object.fromEntries(users.map((user) => [user, new Secret(`hash of ${user}`)])));
}

function holdComparisons(): () => void {
  let release = (): void => undefined;
  gate = new Promise((resolve) => (release = resolve));
  return release;
}

async function statusOf(user: string, password = user, remoteAddress = '192.0.2.1'): Promise<number> {
  const headers = { authorization: `Basic ${btoa(`${user}:${password}`)}` };
  const result = await auth.authenticate({ headers, remoteAddress }, () => undefined);
  return result.outcome === 'refused' ? result.response.status : 200;
}

const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, at) => make(at));

test('a thousand users who start at once are all admitted, and checked once, even across a reload', async () => {
  const users = times(1000, (index) => `u${index}`);
  const round = async (): Promise<Set<number>> =>
    new Set(await Promise.all([...users, ...users].map((user) => statusOf(user))));
  setUsers(users);
  expect(await round()).toEqual(new Set([200]));
  setUsers([...users, 'newcomer']);
  expect(await round()).toEqual(new Set([200]));
  expect(compared).toHaveLength(1000);
});

test('a checked user neither waits for wrong passwords nor is forgotten over them', async () => {
  await statusOf('alice');
  for (let index = 0; index < 10_001; index++) await statusOf('alice', `wrong${index}`);
  holdComparisons();
  const flood = times(60, (index) => statusOf('alice', `more${index}`));
  expect([await flood.at(-1), await statusOf('alice')]).toEqual([503, 200]);
});

test('floods under one name and under unknown names delay another user by one check each', async () => {
  const release = holdComparisons();
  const floods = times(100, (index) => [statusOf('alice', `wrong${index}`), statusOf(`nobody${index}`)]).flat();
  const bob = statusOf('bob');
  release();
  expect(await bob).toBe(200);
  expect(compared.indexOf('bob')).toBe(2);
  expect(new Set(await Promise.all(floods))).toEqual(new Set([401, 503]));
});

test('one client cannot keep a user out by guessing under its name, and the queue of all clients is bounded', async () => {
  const guesses = times(100, (index) => statusOf('alice', `wrong${index}`, '192.0.2.2'));
  expect(await statusOf('alice')).toBe(200);
  await Promise.all(guesses);
  expect(await Promise.all(times(250, (index) => statusOf('bob', `${index}`, `192.0.2.${index}`)))).toContain(503);
});

test('a repeated wrong password is checked once, and counts again when it becomes the right one', async () => {
  expect([await statusOf('alice', 'new'), await statusOf('alice', 'new'), compared]).toEqual([401, 401, ['new']]);
  await statusOf('alice');
  auth.setUsers({ alice: new Secret('hash of new') });
  expect([await statusOf('alice', 'new'), await statusOf('alice')]).toEqual([200, 401]);
});

test('a user who is removed while its password is checked is refused', async () => {
  const release = holdComparisons();
  const asked = statusOf('alice');
  await setImmediate();
  setUsers(['bob']);
  release();
  expect(await asked).toBe(401);
});

test('a comparison that fails is not taken for a wrong password', async () => {
  gate = Promise.reject(new Error('no thread'));
  await expect(statusOf('alice')).rejects.toThrow('no thread');
  gate = Promise.resolve();
  expect(await statusOf('alice')).toBe(200);
});
