import { readdirSync } from 'node:fs';

import { afterEach, expect, test } from '@jest/globals';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { freePort, tempDir, until } from '@tandem/testing';

import { NamedPeers } from '../../src/start/named-peers.ts';
import type { LogIdentity } from '../../src/start/peer-probe.ts';

const cleanups: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

function newLog(driver = 'embedded', topicPrefix = 'tandem.'): LogIdentity {
  const folder = tempDir('named-peers');
  cleanups.push(() => folder.remove());
  return { driver, topicPrefix, directory: folder.path };
}

async function newAddress(): Promise<string> {
  return `127.0.0.1:${await freePort()}`;
}

async function start(log: LogIdentity, listenAddress: string, peers: string[], cluster = ''): Promise<NamedPeers> {
  const named = new NamedPeers({ log, listenAddress, peers, cluster, logger: NO_LOGGER, intervalMs: 50 });
  cleanups.push(() => named.stop());
  await named.start();
  return named;
}

test.each([
  ['has another folder', () => [newLog(), newLog()] as const],
  ['is on Kafka while it is not', () => [newLog('kafka'), newLog()] as const],
  ['has other topics', () => [newLog('kafka'), newLog('kafka', 'other.')] as const],
])('an instance is refused if its peer %s', async (_how, logs) => {
  const [theirs, ours] = logs();
  const address = await newAddress();
  await start(theirs, address, []);
  await expect(start(ours, await newAddress(), [address])).rejects.toThrow(`--cluster.peer=${address} runs on another`);
  expect(readdirSync(ours.directory)).toEqual([]);
});

test.each(['embedded', 'kafka'])('instances on one %s log start, although a peer is down', async (driver) => {
  const log = newLog(driver);
  const all = [await newAddress(), await newAddress(), await newAddress()];
  const logs = [log, driver === 'kafka' ? newLog(driver) : log];
  const both = await Promise.all(logs.map((each, index) => start(each, all[index] ?? '', all)));
  expect(both.map((each) => each.problem())).toEqual([undefined, undefined]);
});

test('an instance of another cluster at a peer’s address is no peer', async () => {
  const address = await newAddress();
  await start(newLog(), address, [], 'other');
  await expect(start(newLog(), await newAddress(), [address])).resolves.toBeDefined();
});

test('instances in one folder may have the same cluster address', async () => {
  const log = newLog();
  const address = await newAddress();
  await start(log, address, [address]);
  await expect(start(log, address, [address])).resolves.toBeDefined();
});

test('a peer that does not answer is named in the log, and leaves the instance ready', async () => {
  const peer = await newAddress();
  const logged: unknown[] = [];
  const logger: Logger = { ...NO_LOGGER, warn: ({ peers }) => logged.push(peers) };
  const flags = { listenAddress: await newAddress(), peers: [peer] };
  const named = new NamedPeers({ ...flags, log: newLog(), cluster: '', logger, intervalMs: 50 });
  cleanups.push(() => named.stop());
  await named.start();
  await until(() => logged.length > 0, { what: 'the warning' });
  expect([logged, named.problem()]).toEqual([[peer], undefined]);
});

test('a running instance reports a peer that comes up on another log, until that has gone', async () => {
  const address = await newAddress();
  const first = await start(newLog(), await newAddress(), [address]);
  const second = await start(newLog(), address, []);
  await until(() => first.problem() !== undefined, { what: 'the problem' });
  expect(first.problem()).toContain(`--cluster.peer=${address}`);
  await second.stop();
  await until(() => first.problem() === undefined, { what: 'its end' });
});
