import { writeFileSync } from 'node:fs';

import { afterEach, describe, expect, test } from '@jest/globals';
import { type AlertsPeer, launchAlerts, memoryDir, type TempDir, until } from '@tandem/testing';

import { alertnames, clusterOf, post, quickConfig, untilFlushed } from './alerts-stage.ts';
import { WebhookSink } from './webhook-sink.ts';

const cleanups: (() => Promise<unknown>)[] = [];

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

interface Stage {
  readonly folder: TempDir;
  readonly sink: WebhookSink;
  readonly peers: readonly AlertsPeer[];
}

/** Starts instances that share a data directory and a webhook. */
async function stage(names: readonly string[], flags: readonly string[] = []): Promise<Stage> {
  // The log is in memory, because each instance sends its own notification if the log does not answer for 3 s.
  const folder = memoryDir('alerts-cluster');
  cleanups.push(() => folder.remove());
  const sink = await WebhookSink.start();
  cleanups.push(() => sink.stop());
  const peers: AlertsPeer[] = [];
  for (const name of names) {
    const config = quickConfig(sink.url);
    const peer = await launchAlerts({ name, config, dir: folder.path, flags: ['--cluster.peer-timeout=1s', ...flags] });
    cleanups.push(() => peer.process.stop());
    peers.push(peer);
  }
  const knowsAll = async (peer: AlertsPeer): Promise<boolean> => {
    const { status, peers: known } = await clusterOf(peer);
    return status === 'ready' && known.length === names.length;
  };
  await until(async () => (await Promise.all(peers.map(knowsAll))).every(Boolean), { what: 'every peer' });
  return { folder, sink, peers };
}

function first(peers: readonly AlertsPeer[]): AlertsPeer {
  const [peer] = peers;
  if (peer === undefined) throw new Error('no peers');
  return peer;
}

/** Counts the notifications of each alert, once all were delivered and every instance has had its turns. */
async function deliveries({ sink, peers }: Pick<Stage, 'sink' | 'peers'>, names: readonly string[]): Promise<number[]> {
  await until(() => names.every((name) => sink.count(name) > 0), { what: `notifications of ${names.join(', ')}` });
  await untilFlushed(peers);
  return names.map((name) => sink.count(name));
}

describe('three instances on one data directory', () => {
  test('form a cluster that shares every alert and notifies once, whichever instance received it', async () => {
    const { sink, peers } = await stage(['a', 'b', 'c']);
    for (const peer of peers) {
      const { status, peers: known } = await clusterOf(peer);
      expect({ status, names: known.map(({ name }) => name).toSorted() }).toEqual({
        status: 'ready',
        names: ['a', 'b', 'c'],
      });
      expect(known.map(({ address }) => address).toSorted()).toEqual(
        peers.map(({ clusterAddress }) => clusterAddress).toSorted(),
      );
    }
    for (const [index, peer] of peers.entries()) expect(await post(peer, { alertname: `Only${index}` })).toBe(200);
    for (const peer of peers) await post(peer, { alertname: 'Everywhere' });
    const names = ['Everywhere', 'Only0', 'Only1', 'Only2'];
    for (const peer of peers) {
      await until(async () => (await alertnames(peer)).join() === names.join(), { what: `every alert in ${peer.url}` });
    }
    expect(await deliveries({ sink, peers }, names)).toEqual([1, 1, 1, 1]);
  });

  test('retry once for an instance that was killed before the webhook responded', async () => {
    const { sink, peers } = await stage(['a', 'b']);
    let open: () => void = () => undefined;
    sink.gate = new Promise((resolve) => {
      open = resolve;
    });
    await post(first(peers), { alertname: 'Killed' });
    await until(() => sink.count('Killed') === 1, { what: 'the first attempt' });
    const port = new URL(sink.deliveries[0]?.externalURL ?? '').port;
    const sender = first(peers.filter(({ url }) => new URL(url).port === port));
    await sender.process.kill();
    sink.gate = undefined;
    open();
    // The first delivery is unconfirmed, so the other instance takes over the claim and sends once more.
    await until(() => sink.count('Killed') === 2, { what: 'the attempt of the other' });
    await untilFlushed(peers.filter((peer) => peer !== sender));
    expect(sink.count('Killed')).toBe(2);
  });

  test('keep alerts and silences across a full restart without notifying again', async () => {
    const { sink, peers } = await stage(['a', 'b']);
    await post(first(peers), { alertname: 'Kept' });
    expect(await deliveries({ sink, peers }, ['Kept'])).toEqual([1]);
    const silence = {
      matchers: [{ name: 'alertname', value: 'Other', isRegex: false }],
      startsAt: new Date().toISOString(),
      endsAt: new Date(Date.now() + 3_600_000).toISOString(),
      createdBy: 'test',
      comment: '',
    };
    const set = await fetch(`${first(peers).url}/api/v2/silences`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(silence),
    });
    expect(set.status).toBe(200);
    for (const { process } of peers) await process.kill();
    for (const { process } of peers) await process.restart();
    for (const peer of peers) {
      await until(async () => (await alertnames(peer)).join() === 'Kept', { what: 'the alert' });
      const silences = (await (await fetch(`${peer.url}/api/v2/silences`)).json()) as readonly unknown[];
      expect(silences).toHaveLength(1);
    }
    expect(await deliveries({ sink, peers }, ['Kept'])).toEqual([1]);
  });
});

describe('instances with a data directory each', () => {
  async function launchApart(name: string, ...flags: readonly string[]): Promise<AlertsPeer> {
    const folder = memoryDir('alerts-apart');
    cleanups.push(() => folder.remove());
    const peer = await launchAlerts({ name, config: quickConfig('http://127.0.0.1:9/'), dir: folder.path, flags });
    cleanups.push(() => peer.process.stop());
    return peer;
  }

  test('are not ready, and do not start again, while a named peer runs', async () => {
    const named = await launchApart('a');
    await named.process.stop();
    const naming = await launchApart('b', `--cluster.peer=${named.clusterAddress}`);
    await until(async () => (await clusterOf(naming)).status === 'ready', { what: 'readiness without the peer' });
    await named.process.start();
    await until(async () => (await clusterOf(naming)).status === 'settling', { what: 'the peer’s answer' });
    expect(await (await fetch(`${naming.url}/-/ready`)).text()).toContain('runs on another log');
    await expect(launchApart('c', `--cluster.peer=${named.clusterAddress}`)).rejects.toThrow('runs on another log');
  });
});

describe('one instance', () => {
  test('sends the resolved notification to the receiver of the reloaded configuration', async () => {
    const { sink, peers } = await stage(['a']);
    const other = await WebhookSink.start();
    cleanups.push(() => other.stop());
    const peer = first(peers);
    await post(peer, { alertname: 'Ends' });
    await until(() => sink.count('Ends') === 1, { what: 'the beginning' });
    writeFileSync(peer.configFile, quickConfig(other.url));
    expect((await fetch(`${peer.url}/-/reload`, { method: 'POST' })).status).toBe(200);
    await post(peer, { alertname: 'Ends' }, { endsAt: new Date().toISOString() });
    await until(() => other.count('Ends', 'resolved') === 1, { what: 'the end' });
    expect(sink.count('Ends')).toBe(1);
  });
});
