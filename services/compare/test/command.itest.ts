import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { SeriesInput } from '@tandem/remote-write';
import {
  launchPrometheus,
  launchVictoriaMetrics,
  type Peer,
  prometheus3,
  ScriptedServer,
  tempDir,
  until,
  victoriaMetrics,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import type { Flags } from './run.ts';
import { histogram, type Labels, run, seconds, series, START_MS, write } from './series.ts';

const withStores = await requires(prometheus3, victoriaMetrics);
const folder = tempDir('compare');
afterAll(() => folder.remove());

function many(at: readonly number[], more: Labels = {}): SeriesInput[] {
  return Array.from({ length: 30 }, (_, pod) =>
    series('many', at, { ...more, pod: `(p.${pod % 6}`, code: String(pod % 5) }),
  );
}

const SHARDS = Array.from({ length: 20 }, (_, at) => String(at));
const SELF = { instance: 'localhost:9090' };

function scraped(phase: number): SeriesInput[] {
  const metrics = ['up', 'whole', 'lost', 'gapped', 'merged', 'paired', 'hidden', 'late', 'behind', 'relabelled'];
  return [
    ...metrics.map((metric) => series(metric, seconds(phase))),
    ...['ended', 'unended'].map((metric) => series(metric, seconds(phase, 200), {}, [210 + phase])),
    ...many(seconds(phase)),
    ...SHARDS.map((shard) => series('cut_short', seconds(phase), { shard })),
    series('up', [...seconds(phase, 200), ...seconds(300 + phase)], { job: 'paused' }),
    series('of_itself', seconds(phase), SELF),
    series('own_cluster', seconds(phase), { cluster: 'own' }),
  ];
}

const EU = { cluster: 'eu' };
const STORED = [
  series('up', seconds(0), EU),
  series('whole', [...seconds(0, 300), ...seconds(319)], EU),
  series('lost', seconds(0), { cluster: 'us' }),
  series('gapped', [...seconds(0, 300), ...seconds(349)], EU),
  series('of_itself', [...seconds(0, 300), ...seconds(349)], { ...EU, ...SELF }),
  series('merged', [...seconds(0), ...seconds(4)], EU),
  series('paired', seconds(0), { ...EU, side: 'a' }),
  series('paired', seconds(4), { ...EU, side: 'b' }),
  series('hidden', seconds(0), EU, [301]),
  series('late', seconds(300), EU),
  series('behind', seconds(0, 480), EU),
  series('relabelled', seconds(0), { ...EU, region: 'west' }),
  series('ended', seconds(0, 200), EU, [210]),
  series('unended', seconds(0, 200), EU),
  series('own_cluster', seconds(0), { cluster: 'own' }),
  ...many(seconds(0), EU),
  ...SHARDS.map((shard) => series('cut_short', seconds(0, 300), { ...EU, shard })),
  series('up', [...seconds(0, 200), ...seconds(300)], { ...EU, job: 'paused' }),
];

withStores('tandem compare', () => {
  const peers = new Map<string, Peer>();
  const against = (store: string, flags: Flags): ReturnType<typeof run> =>
    run({ servers: ['a', 'b', store].map((name) => `${name}=${peers.get(name)?.url ?? ''}`), ...flags });

  beforeAll(async () => {
    const start = async (name: string, labels: Labels, all: readonly SeriesInput[]): Promise<void> => {
      const config = JSON.stringify({ global: { external_labels: labels } });
      const peer = await launchPrometheus({ config, flags: ['--web.enable-remote-write-receiver'] });
      peers.set(name, peer);
      await write(peer, all);
    };
    await start('a', { ...EU, side: 'a' }, [...scraped(0), histogram('native', [1, 2]), histogram('shifted', [1, 2])]);
    await start('b', { ...EU, side: 'b' }, [
      ...scraped(4),
      series('only_b', seconds(4)),
      series('ALERTS', seconds(4, 200)),
      series('unreached', seconds(4), { instance: 'far:80' }),
    ]);
    await start('prometheus', {}, [
      ...STORED,
      series('thinned', [...seconds(0), ...seconds(5), ...seconds(10)], EU),
      series('alternating', [...seconds(0), ...seconds(4)], EU),
      histogram('native', [1, 2], EU),
      histogram('shifted', [2, 1], EU),
    ]);
    const victoria = await launchVictoriaMetrics();
    peers.set('victoria', victoria);
    await write(victoria, [...STORED, series('thinned', seconds(10), EU), series('alternating', seconds(4), EU)]);
    await until(
      async () => {
        await victoria.flush();
        return (await against('victoria', { match: ['many'] })).exitCode === 0;
      },
      { what: 'VictoriaMetrics to show the series' },
    );
  });
  afterAll(() => Promise.all(Array.from(peers.values(), (peer) => peer.stop())));

  describe.each(['prometheus', 'victoria'])('with %s as the store', (store) => {
    test('passes a failover, an ended series, an exporter’s cluster label, and what only the standby saw', async () => {
      const answer = await against(store, { match: ['whole{cluster="eu"}', 'ended', 'own_cluster', 'only_b'] });
      expect(answer).toMatchObject({ exitCode: 0, result: { verdict: 'pass', series: 4, findings: [] } });
    });

    test.each([
      ['lost', 'Missing from'],
      ['unreached', 'Missing from'],
      ['gapped', 'Gaps in'],
      ['behind', 'Gaps in'],
      ['late', 'Gaps in'],
      ['merged', 'Doubled in'],
      ['paired', 'Doubled in'],
      ['hidden', 'Vanishing from queries of'],
      ['unended', 'Lingering in queries of'],
    ])('fails for the series "%s"', async (metric, heading) => {
      const { text, exitCode } = await against(store, { match: ['up', metric] });
      expect(text).toContain(`${heading} ${store}: 1 series, such as\n  ${metric}{cluster="eu"`);
      expect(exitCode).toBe(1);
    });

    test.each<readonly [string, Flags]>([
      ['Nothing was compared:', { match: ['unknown'] }],
      ['Nothing was compared for', { match: ['up', 'up{cluster="us"}'] }],
      ['If it is new, pass --from=', { match: ['late'] }],
      ['may still be on their way', { match: ['behind'], nowMs: START_MS + 600_000 }],
    ])('gives no verdict, and says "%s"', async (words, flags) => {
      expect(await against(store, flags)).toMatchObject({ exitCode: 3, text: expect.stringContaining(words) });
    });

    test('compares no more series than it was asked to', async () => {
      expect(await against(store, { match: ['many'], series: 13 })).toMatchObject({
        exitCode: 0,
        result: { series: 13 },
      });
    });
  });

  test('names a label that only the store has, and passes with or without a flag for it', async () => {
    const match = ['relabelled'];
    const text = expect.stringContaining('Only victoria has the label "region"');
    expect(await against('victoria', { match })).toMatchObject({ exitCode: 0, text });
    expect((await against('victoria', { match, ignoredLabels: ['region'] })).exitCode).toBe(0);
    expect((await against('victoria', { match, externalLabels: ['region=west'] })).exitCode).toBe(0);
  });

  test('with one reference, an alert may be that of a replica which the store does not follow', async () => {
    const servers = ['b', 'victoria'].map((name) => peers.get(name)?.url ?? '');
    expect((await run({ servers, ignoredLabels: ['side'], match: ['up', 'ALERTS'] })).exitCode).toBe(0);
    expect((await run({ servers, ignoredLabels: ['side'], match: ['ALERTS'] })).exitCode).toBe(3);
    expect((await run({ servers, ignoredLabels: ['side'], match: ['up', 'only_b'] })).exitCode).toBe(1);
  });

  test('gives no verdict on doubles from a store alone, because that may have thinned a fast job', async () => {
    const servers = ['victoria', 'prometheus'].map((name) => peers.get(name)?.url ?? '');
    const text = expect.stringContaining('-dedup.minScrapeInterval');
    expect(await run({ servers, match: ['thinned'] })).toMatchObject({ exitCode: 3, text });
  });

  test('fails for doubles against a store alone, if their steps are those of two replicas', async () => {
    const servers = ['victoria', 'prometheus'].map((name) => peers.get(name)?.url ?? '');
    expect(await run({ servers, match: ['alternating'] })).toMatchObject({ exitCode: 1 });
  });

  test('gives no verdict on doubles that the reference has too', async () => {
    const servers = ['victoria', 'prometheus'].map((name) => peers.get(name)?.url ?? '');
    const text = expect.stringContaining("1 series seem to have both replicas' samples");
    expect(await run({ servers, match: ['up', 'merged'] })).toMatchObject({ exitCode: 3, text });
  });

  test('explains a gap in what each replica scrapes on its own machine', async () => {
    const text = expect.stringContaining('1 series with gaps come from a loopback address');
    expect(await against('victoria', { match: ['of_itself'] })).toMatchObject({ exitCode: 1, text });
  });

  test('says so if a replica is named last', async () => {
    const servers = ['victoria', 'a'].map((name) => peers.get(name)?.url ?? '');
    expect((await run({ servers, match: ['up'] })).text).toContain('Name the store last.');
  });

  test('mentions a gap that all servers share', async () => {
    const text = expect.stringContaining('All servers share a gap for 1 scrape target');
    expect(await against('victoria', { match: ['{job!="api"}'] })).toMatchObject({
      exitCode: 0,
      text,
      result: { metrics: { available: 1 } },
    });
  });

  test('the seed of a report repeats its sample, and another seed takes other series', async () => {
    const sampleOf = async (seed: number): Promise<string> => {
      const { result } = await against('victoria', { match: ['cut_short'], series: 3, seed });
      expect(result).toMatchObject({ seed, series: 3 });
      return (
        JSON.stringify(result)
          .match(/"shard":"\d+"/gu)
          ?.sort()
          .join() ?? ''
      );
    };
    expect(await sampleOf(7)).toBe(await sampleOf(7));
    expect(await sampleOf(8)).not.toBe(await sampleOf(7));
  });

  test('compares the buckets of native histograms', async () => {
    expect((await against('prometheus', { match: ['native', 'shifted'] })).result).toMatchObject({
      findings: [{ kind: 'different', labels: { __name__: 'shifted' } }],
    });
  });

  test('names the panels whose series have findings', async () => {
    const file = join(folder.path, 'dashboard.json');
    const panels = ['whole', 'gapped', 'unknown'].map((title) => ({
      title,
      targets: [{ expr: `rate(${title}{job="$job"}[$__rate_interval])` }],
    }));
    writeFileSync(file, JSON.stringify({ panels }));
    const { text } = await against('victoria', { queries: [file] });
    expect(text).toContain('1 without findings, 1 affected, 1 not compared');
    expect(text).toContain('gapped: 1 of 1 series');
  });
});

test('a server gets its own credentials and the tenant of its flag, and no secret is printed', async () => {
  const server = await new ScriptedServer().start();
  try {
    server.answer = ({ url, headers }) =>
      url.startsWith('/old')
        ? { status: 401, body: `refused ${url} ${headers.authorization ?? ''} sesame-1` }
        : { status: 200, body: '{"status":"success","data":[]}' };
    const file = join(folder.path, 'http.yml');
    writeFileSync(file, 'authorization: { credentials: sesame-3 }\nheaders: { X-Scope-OrgID: of-the-file }');
    const answer = await run({
      servers: [`old=${server.url.replace('//', '//ann:sesame-1@')}/old?key=sesame-2`, `new=${server.url}/new`],
      httpFiles: [`new=${file}`],
      tenants: ['prod', 'new=trial'],
    });
    expect(answer).toMatchObject({ exitCode: 3, text: expect.stringContaining('401') });
    const basic = btoa('ann:sesame-1');
    expect(JSON.stringify(answer)).not.toMatch(new RegExp(`sesame|${basic}`, 'u'));
    const seen = server.received.map(({ url, headers }) =>
      [url.slice(1, 4), headers['x-scope-orgid'], headers.authorization].join(' '),
    );
    expect(new Set(seen)).toEqual(new Set([`old prod Basic ${basic}`, 'new trial Bearer sesame-3']));
  } finally {
    await server.stop();
  }
});
