import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { compress, encode, type SeriesInput } from '@tandem/remote-write';
import { launchTandem, runTandem, type TandemPeer, until } from '@tandem/testing';

import { postOrThrow } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { runAllSteps, settleAll } from '../../harness/stage/cleanup.ts';

const SCRAPES = 20;
const TIMEOUT_MS = 300_000;

const stops: (() => unknown)[] = [];
let store: Recorder;

let first: TandemPeer;
let second: TandemPeer;

beforeAll(async () => {
  const other = await new Recorder().start();
  store = await new Recorder().start();
  stops.push(
    () => store.stop(),
    () => other.stop(),
  );
  [first, second] = await settleAll([launch({ store }), launch({ shared: store, own: other })]);
}, TIMEOUT_MS);

afterAll(() => runAllSteps(stops), TIMEOUT_MS);

async function launch(stores: Readonly<Record<string, Recorder>>): Promise<TandemPeer> {
  const targets = Object.entries(stores).map(([name, { writeUrl }]) => ({ name, url: writeUrl }));
  const peer = await launchTandem({ command: 'up', config: JSON.stringify({ forward: { targets } }) });
  stops.unshift(() => peer.stop());
  return peer;
}

function send(
  to: TandemPeer,
  all: readonly Readonly<Record<string, string>>[],
  timesMs: readonly number[],
): Promise<void> {
  const series = all.map((labels): SeriesInput => ({
    labels: Object.entries(labels)
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, value]) => ({ name, value })),
    samples: timesMs.map((timestampMs) => ({ timestampMs, value: 1 })),
  }));
  return postOrThrow(`${to.url}/api/v1/write`, compress(encode('v1', series)));
}

/** A replica scrapes both Tandems, and writes to both. */
async function scrapeBoth(): Promise<void> {
  for (const { url } of [first, second]) {
    const text = await (await fetch(`${url}/metrics`)).text();
    const series = Array.from(
      text.matchAll(/^(tandem_ingest_route_info)\{log="(\w+)",route="(\w+)"\}/gm),
      ([, __name__ = '', log = '', route = '']) => ({
        __name__,
        log,
        route,
        __replica__: 'a',
        cluster: 'monitoring',
        job: 'tandem',
        instance: new URL(url).host,
      }),
    );
    await settleAll([first, second].map((to) => send(to, series, [Date.now()])));
  }
}

async function doctor({ dir, url }: TandemPeer): Promise<{ readonly code: number | null; readonly output: string }> {
  const flags = ['--config.file=up.yaml', `--web.listen-address=${new URL(url).host}`, '--timeout=1m'];
  const { exit, output } = await runTandem(['doctor', ...flags], { cwd: dir });
  return { code: exit.code, output: output.replaceAll(/\s+/g, ' ') };
}

test(
  'two Tandems that get the same pair double its samples in one store, and each doctor names the other',
  async () => {
    const beganMs = Date.now() - SCRAPES * 1000;
    const scrapesOf = (replica: string): number[] =>
      Array.from({ length: SCRAPES }, (_, at) => beganMs + at * 1000 + (replica === 'a' ? 0 : 400));
    // Each elects the replica that it hears first.
    for (const [to, replicas] of [
      [first, 'ab'],
      [second, 'ba'],
    ] as const) {
      for (const replica of replicas)
        await send(to, [{ __name__: 'up', __replica__: replica, cluster: 'prod', job: 'node' }], scrapesOf(replica));
    }
    const stored = (): number => [...store.samples('prod').values()].flat().length;
    await until(() => stored() >= 2 * SCRAPES, { what: 'both copies in the store' });
    expect([store.samples('prod').size, stored()]).toEqual([1, 2 * SCRAPES]);

    await scrapeBoth();
    for (const [peer, target, { url }] of [
      [first, 'store', second],
      [second, 'shared', first],
    ] as const) {
      const { code, output } = await until(
        async () => {
          const verdict = await doctor(peer);
          return verdict.output.includes('A second Tandem') && verdict;
        },
        { what: 'doctor to name the other Tandem', intervalMs: 1000, timeoutMs: TIMEOUT_MS / 2 },
      );
      expect(code).toBe(1);
      expect(output).toContain(`A second Tandem with a log of its own also writes to ${target},`);
      expect(output).toContain(`It runs at ${new URL(url).host}, and also takes the samples of`);
      expect(output).not.toContain('also writes to own');
    }
  },
  TIMEOUT_MS,
);
