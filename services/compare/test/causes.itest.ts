// Differences that have a cause other than loss, each beside a loss that looks like it.
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { SeriesInput } from '@tandem/remote-write';
import {
  launchPrometheus,
  launchVictoriaMetrics,
  type Peer,
  prometheus3,
  ScriptedServer,
  until,
  victoriaMetrics,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import type { Flags } from './run.ts';
import { histogram, type Labels, run, seconds, series, write } from './series.ts';

const withStores = await requires(prometheus3, victoriaMetrics);
const EU = { cluster: 'eu' };
const SELF = { job: 'prometheus', instance: 'localhost:9090' };
const RULE = { job: 'rules' };
const CLOUD = { job: 'cloud' };
/** The replica `a` is away from this job for 100 s. */
const FAILED_OVER = { job: 'failed-over' };
const A = seconds(2);
const B = seconds(12);
const RESTARTED = [...seconds(2, 200), ...seconds(302)];
const EACH_MINUTE = seconds(7).filter((second) => second % 60 === 7);

function withValues(input: SeriesInput, valueAt: (at: number) => number): SeriesInput {
  return { ...input, samples: input.samples.map((sample, at) => ({ ...sample, value: valueAt(at) })) };
}

function recorded(metric: string, at: readonly number[], more: Labels, markers?: readonly number[]): SeriesInput {
  const input = series(metric, at, { ...RULE, ...more }, markers);
  return { ...input, labels: input.labels.filter(({ name }) => name !== 'instance') };
}

function alike(at: readonly number[], more: Labels): SeriesInput[] {
  return [
    series('up', at, more),
    withValues(series('idle', at, more), (index) => (index < 20 ? 0.25 : NaN)),
    ...Array.from({ length: 40 }, (_, id) => series('large', at, { ...more, id: `${id}`.padStart(500, 'x') })),
    series(
      'dense',
      Array.from({ length: 6000 }, (_, index) => index / 10),
      more,
    ),
  ];
}

/** Timestamps that are two minutes older than their scrapes, so that a restart leaves its hole earlier. */
function backdated(scrapes: readonly number[]): number[] {
  return [...new Set(scrapes.map((second) => second - (second % 30) - 120))];
}

function scraped(at: readonly number[], ofItself: readonly number[]): SeriesInput[] {
  return [
    ...alike(at, {}),
    ...['go_threads', 'lost', 'old_name', 'moved', 'seam', 'hole', 'twice', 'shared', 'slow'].map((metric) =>
      series(metric, at),
    ),
    series('stripped', at, { uid: '1' }),
    withValues(series('scraped:level_total', at), (index) => 10 + (index % 3)),
    ...['up', 'prometheus_build_info'].map((metric) => series(metric, ofItself, SELF)),
    ...['ended_result', 'cut_result', 'lost_result'].map((metric) => recorded(metric, seconds(7), {})),
    series('up', ofItself, CLOUD),
    series('backdated', backdated(ofItself), CLOUD),
    series('up', ofItself, FAILED_OVER),
    ...['born', 'born_and_lost'].map((metric) =>
      series(
        metric,
        ofItself.filter((second) => second > 205),
        FAILED_OVER,
      ),
    ),
    series('interrupted', ofItself, FAILED_OVER),
    series(
      'born_in_health',
      at.filter((second) => second > 205),
    ),
    recorded('flapping', [...seconds(7, 112), ...(at === A ? [172, 187] : [367, 382])], {}, [
      127,
      at === A ? 202 : 397,
    ]),
    recorded('ALERTS', EACH_MINUTE, {}),
    histogram('native', [1, 2]),
  ];
}

const STORED = [
  ...alike(A, EU),
  ...['new_name', 'stripped', 'moved', 'twice', 'slow'].map((metric) => series(metric, A, EU)),
  ...['a', 'b'].map((replica) => series('moved', seconds(2, 50), { ...EU, replica })),
  series('twice', B, { ...EU, path: 'old' }),
  series('shared', A, { ...EU, site: 'ours' }),
  series('shared', seconds(5), { ...EU, site: 'theirs' }),
  series('seam', [...A, ...seconds(312)], EU),
  series('hole', [...seconds(2, 290), ...seconds(317)], EU),
  withValues(series('scraped:level_total', B, EU), (index) => 200 + 20 * (index % 3)),
  ...['up', 'prometheus_build_info'].map((metric) => series(metric, RESTARTED, { ...EU, ...SELF })),
  recorded('ended_result', seconds(7, 300), EU, [307]),
  series('backdated', backdated(RESTARTED), { ...EU, ...CLOUD }),
  recorded('flapping', seconds(7, 112), EU, [127]),
  recorded('ALERTS', EACH_MINUTE, EU, [203]),
  recorded('cut_result', seconds(7, 300), EU),
  series('up', B, { ...EU, ...FAILED_OVER }),
  series('born', seconds(252), { ...EU, ...FAILED_OVER }),
  series('born_and_lost', seconds(432), { ...EU, ...FAILED_OVER }),
  series('interrupted', [...seconds(12, 200), ...seconds(252)], { ...EU, ...FAILED_OVER }),
  series('born_in_health', seconds(257), EU),
];

const TO_STORE = [
  { source_labels: ['__name__'], regex: 'go_.*', action: 'drop' },
  { source_labels: ['__name__'], regex: 'old_name', target_label: '__name__', replacement: 'new_name' },
  { regex: 'uid|replica', action: 'labeldrop' },
];
const TO_ELSEWHERE = [{ source_labels: ['__name__'], regex: 'up', action: 'keep' }];

withStores('tandem compare', () => {
  const peers = new Map<string, Peer>();
  const sink = new ScriptedServer();
  const among = (servers: string, flags: Flags): ReturnType<typeof run> =>
    run({ servers: servers.split(' ').map((name) => `${name}=${peers.get(name)?.url ?? ''}`), ...flags });

  beforeAll(async () => {
    await sink.start();
    const start = async (name: string, config: object, all: readonly SeriesInput[]): Promise<void> => {
      const flags = ['--web.enable-remote-write-receiver', '--query.max-samples=4000'];
      const peer = await launchPrometheus({ config: JSON.stringify(config), flags });
      peers.set(name, peer);
      await write(peer, all);
    };
    const entries = [TO_ELSEWHERE, TO_STORE].map((rules) => ({ url: sink.url, write_relabel_configs: rules }));
    const configOf = (replica: string): object => ({
      global: { external_labels: { ...EU, replica } },
      remote_write: entries,
    });
    await start('a', configOf('a'), scraped(A, RESTARTED));
    await start('b', configOf('b'), scraped(B, B));
    await start('bare', {}, [
      series('up', A, { region: 'west' }),
      series(
        'slow',
        A.filter((_, at) => at % 2 === 0),
      ),
    ]);
    const store = await launchVictoriaMetrics({
      flags: ['-dedup.minScrapeInterval=15s', '-search.maxUniqueTimeseries=15'],
    });
    peers.set('store', store);
    await write(store, STORED);
    const isShown = async (): Promise<boolean> => {
      await store.flush();
      return (await among('a b store', { match: ['up{job="api"}'] })).exitCode === 0;
    };
    await until(isShown, { what: 'VictoriaMetrics to show the series' });
  });
  afterAll(async () => {
    await Promise.all(Array.from(peers.values(), (peer) => peer.stop()));
    await sink.stop();
  });

  test.each<readonly [metrics: string, references: string, exitCode: number, words: string]>([
    ['go_threads|old_name|stripped', 'a b', 0, 'remote_write entry 2 of a, which drop 1 series'],
    ['lost', 'a b', 1, 'store has nothing of 1 metric: lost'],
    ['native', 'a b', 0, 'Not judged: 1 series with native histograms'],
    ['moved', 'a b', 0, 'older copies of 1 series with a replica label'],
    ['twice', 'a b', 1, 'Doubled in store: 1 series'],
    ['shared', 'a b', 3, 'several copies of 1 series'],
    ['seam', 'a b', 0, 'longer steps in 1 series'],
    ['hole', 'a b', 1, 'no sample for 30s'],
    ['prometheus_build_info', 'a b', 0, 'that each replica scrapes from itself'],
    ['prometheus_build_info', 'b', 0, 'that each replica scrapes from itself'],
    ['scraped:level_total', 'a', 1, 'Different in store: 1 series'],
    ['ended_result', 'b', 0, '1 series that a healthy replica seems not to have had'],
    ['ended_result', 'a b', 1, 'it ends early'],
    ['cut_result', 'b', 1, 'it ends early'],
    ['lost_result', 'b', 1, 'Missing from store: 1 series'],
    ['backdated', 'a b', 1, 'no sample for 120s'],
    ['born', 'a b', 0, '1 series that appeared while a replica was down'],
    ['born_and_lost', 'a b', 1, 'it begins late'],
    ['born_in_health', 'a b', 1, 'it begins late'],
    ['interrupted', 'a b', 1, 'no sample for 60s'],
    ['flapping', 'a b', 0, '1 series that a healthy replica seems not to have had'],
    ['ALERTS', 'a b', 1, 'absent at'],
    ['ALERTS', 'b', 3, 'Compare with both replicas'],
    ['large', 'a', 0, 'the samples of 41.'],
    ['dense', 'a', 3, 'query processing would load too many samples'],
  ])('an idle summary and %s, against %s, exit with %d', async (metrics, references, exitCode, words) => {
    const answer = await among(`${references} store`, { match: [`{__name__=~"idle|${metrics}"}`] });
    expect(answer.text).toContain(words);
    expect(answer.exitCode).toBe(exitCode);
    expect(answer.text.includes('has nothing of')).toBe(metrics.startsWith('lost'));
  });

  test.each(['a b', 'a', 'store'])(
    'a store without the cluster label fails against %s, unless that is meant',
    async (references) => {
      const match = ['up{job="api"}'];
      const text = expect.stringContaining('bare has lost the label "cluster"');
      expect(await among(`${references} bare`, { match })).toMatchObject({ exitCode: 1, text });
      expect(await among(`${references} bare`, { match, ignoredLabels: ['cluster'] })).toMatchObject({ exitCode: 0 });
    },
  );

  test('half the samples fail against a replica, but not against a store that may mix both replicas', async () => {
    const flags = { match: ['up{job="api"}', 'slow'], ignoredLabels: ['cluster'] };
    expect(await among('a bare', flags)).toMatchObject({ exitCode: 1 });
    const text = expect.stringContaining('Not judged: the pace of 1 series');
    expect(await among('store bare', flags)).toMatchObject({ exitCode: 0, text });
  });

  test('a label that the old store may have added allows no verdict until it is named', async () => {
    const text = expect.stringContaining('--ignore-label=region');
    expect(await among('bare store', { match: ['up'] })).toMatchObject({ exitCode: 3, text });
    expect(await among('bare store', { match: ['up'], ignoredLabels: ['region'] })).toMatchObject({ exitCode: 0 });
  });
});
