import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import { launchTandem, ScriptedServer, type TandemPeer, until } from '@tandem/testing';

import { post } from '../../harness/load/write-request.ts';
import { decodeBody } from '../../harness/data/decode-body.ts';

describe('a reload of forward.targets', () => {
  const store = new ScriptedServer();
  const startMs = Date.now();
  let tandem: TandemPeer;

  /** Takes the bearer token of each target. */
  function configOf(tokens: Readonly<Record<string, string>>): string {
    const targets = Object.entries(tokens).map(([name, token]) => ({ name, url: store.url, bearer_token: token }));
    return JSON.stringify({ web: { enable_lifecycle: true }, forward: { targets } });
  }

  async function reload(tokens: Readonly<Record<string, string>>): Promise<number> {
    writeFileSync(join(tandem.dir, 'up.yaml'), configOf(tokens));
    return (await fetch(`${tandem.url}/-/reload`, { method: 'POST' })).status;
  }

  /** All samples belong to one series, because the order among different series is not promised. */
  async function send(value: number): Promise<void> {
    const labels = [{ name: '__name__', value: 'metric' }];
    await post(
      tandem.url,
      compress(encode('v1', [{ labels, samples: [{ timestampMs: startMs + 10 * value, value }] }])),
    );
  }

  /** Waits for a value, and returns all that were sent with this token. */
  async function arrived(token: string, last: number): Promise<number[]> {
    const numbers = (): number[] =>
      store.received
        .filter(({ headers }) => headers.authorization === `Bearer ${token}`)
        .flatMap(({ body }) => decodeBody('v1', body))
        .flatMap(({ samples }) => samples.map(({ value }) => value));
    await until(() => numbers().includes(last), { what: `value ${last} with the token ${token}` });
    return numbers();
  }

  beforeAll(async () => {
    store.answer = ({ headers }) => ({ status: headers.authorization === 'Bearer wrong' ? 401 : 204 });
    await store.start();
    tandem = await launchTandem({ command: 'up', config: configOf({ a: 'first' }) });
  });
  afterAll(async () => {
    await tandem.stop();
    await store.stop();
  });

  test('continues a changed target where it was, also after failed attempts', async () => {
    await send(1);
    await arrived('first', 1);
    expect(await reload({ a: 'wrong' })).toBe(200);
    await send(2);
    await arrived('wrong', 2);
    await reload({ a: 'second' });
    expect(await arrived('second', 2)).toEqual([2]);
  });

  test('starts a new target now, and leaves the others running', async () => {
    tandem.process.output.mark();
    await reload({ a: 'second', b: 'added' });
    await send(2.5);
    expect(await arrived('added', 2.5)).toEqual([2.5]);
    await arrived('second', 2.5);
    expect(tandem.process.output.sinceMark.match(/store (?:added|changed|removed)/gu)).toEqual(['store added']);
  });

  test('stops a removed target, drops its gauges and keeps its position', async () => {
    await reload({ b: 'added' });
    await send(3);
    await arrived('added', 3);
    const gauges = /(?:lag_\w+|ratio|partitions)\{target="a"/u;
    await until(async () => !gauges.test(await (await fetch(`${tandem.url}/metrics`)).text()), { what: 'no gauges' });
    await reload({ a: 'back' });
    expect(await arrived('back', 3)).toEqual([3]);
  });

  test('keeps the targets if the new ones are invalid', async () => {
    expect(await reload({ a: '' })).toBe(500);
    await send(4);
    expect(await arrived('back', 4)).toEqual([3, 4]);
  });

  test('ends with the last of several quick reloads, and then stops cleanly', async () => {
    for (const token of ['one', 'two', 'three']) await reload({ a: token });
    await send(5);
    expect(await arrived('three', 5)).toEqual([5]);
    await reload({ a: 'four' });
    expect(await tandem.stop()).toMatchObject({ code: 0 });
  });
});
