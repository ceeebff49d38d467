import { afterEach, describe, expect, it } from '@jest/globals';
import { fingerprint } from '@tandem/alertmanager';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { WALL_CLOCK } from '@tandem/runtime/time';
import { until } from '@tandem/testing';

import type { EpisodesView, NoisiestView } from '../../src/api/views.ts';
import { MAX_ENTRIES_A_DAY } from '../../src/history/alert-history.ts';
import { EpisodeIndex } from '../../src/history/episode-index.ts';
import { historyRoutes } from '../../src/history/history-routes.ts';
import { HistoryTopic } from '../../src/history/history-topic.ts';
import { callRoute, requestOf } from '../api/call-route.ts';

const DAY_MS = 86_400_000;
/** Midnight, so that the episodes of a test fall on known days. */
const TODAY_MS = Math.floor(Date.now() / DAY_MS) * DAY_MS;
const PATH = '/api/v2/tandem/history';

class Stage {
  readonly history: HistoryTopic;
  readonly #log: MemoryLog;
  #written = 0;

  constructor(budgetBytes = Infinity) {
    const storage = new MemoryLogStorage(Date.now);
    storage.create({ name: 'n', partitions: 1, policy: 'delete', maxRecordBytes: 1_000_000 });
    this.#log = new MemoryLog(storage);
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    const shared = { topic: 'n', cluster: 'main', clock: WALL_CLOCK, logger: NO_LOGGER };
    this.history = new HistoryTopic({ ...shared, log: this.#log, budgetBytes, metrics });
    this.history.start();
    stages.push(this);
  }

  write(labels: Record<string, string>, startsAtMs: number, lastsMs: number | null = 1000, summary = ''): void {
    const endsAtMs = lastsMs === null ? null : startsAtMs + lastsMs;
    const facts = [{ kind: 'told', who: 'team', comment: '' }];
    const episode = { labels, summary, startsAtMs, endsAtMs, seenAtMs: endsAtMs ?? startsAtMs, facts };
    this.history.write(fingerprint(new Map(Object.entries(labels))), episode);
    this.#written++;
  }

  async get<View = EpisodesView>(target: string): Promise<View> {
    await until(async () => (await this.#log.bounds('n', 0)).end === this.#written, { what: 'the appends' });
    await until(async () => (await this.history.read()).complete, { what: 'the index' });
    const options = { hasAlert: () => false, now: Date.now, routePrefix: '', matcherMode: 'default' } as const;
    const request = requestOf('GET', PATH + target);
    const { body } = await callRoute(historyRoutes({ ...options, history: this.history }), request.path, request);
    return JSON.parse(String(body)) as View;
  }
}

const stages: Stage[] = [];
afterEach(() => Promise.all(stages.splice(0).map(({ history }) => history.stop())));

describe('the history', () => {
  it('gives every episode that matches once, page by page, latest first', async () => {
    const stage = new Stage();
    const wanted: number[] = [];
    for (let n = 0; n < 300; n++) {
      const startsAtMs = TODAY_MS - ((n * 37) % 100) * DAY_MS - (n % 2) * 3_600_000;
      stage.write({ alertname: `A${n % 4}`, pod: `p${n % 7}`, team: n % 3 === 0 ? 'db' : 'web' }, startsAtMs);
      if (n % 3 === 0 && startsAtMs > TODAY_MS - 80.5 * DAY_MS && startsAtMs < TODAY_MS - DAY_MS)
        wanted.push(startsAtMs);
    }
    const times = `since=${(TODAY_MS - 80.5 * DAY_MS) / 1000}&until=${(TODAY_MS - DAY_MS) / 1000}`;
    const found: number[] = [];
    for (let cursor: string | null = ''; cursor !== null;) {
      const page: EpisodesView = await stage.get(`?filter=team%3Ddb&${times}&limit=7&cursor=${cursor}`);
      found.push(...page.episodes.map(({ startsAt }) => Date.parse(startsAt)));
      cursor = page.nextCursor;
    }
    expect(found).toEqual(wanted.toSorted((a, b) => b - a));
  });

  it('does not call an episode resolved whose end nobody has recorded', async () => {
    const stage = new Stage();
    stage.write({ alertname: 'Lost' }, TODAY_MS - DAY_MS, null);
    expect((await stage.get('')).episodes).toMatchObject([{ state: 'unknown' }]);
  });

  it('counts every episode of a flapping alert in a few entries, and ranks it first', async () => {
    const stage = new Stage();
    stage.write({ alertname: 'Calm' }, TODAY_MS - 2 * DAY_MS);
    stage.write({ alertname: 'Old' }, TODAY_MS - 9 * DAY_MS);
    for (let n = 0; n < 1000; n++) {
      // Two instances write each end, and one of them the start.
      for (const lastsMs of [null, 1000, 1000])
        stage.write({ alertname: 'Flaps' }, TODAY_MS - DAY_MS + n * 5000, lastsMs);
    }
    expect((await stage.get('?filter=alertname%3DFlaps')).episodes).toHaveLength(MAX_ENTRIES_A_DAY);
    expect((await stage.get<NoisiestView>('/noisiest')).names).toMatchObject([
      { alertname: 'Flaps', episodes: 1000, alerts: 1, told: 1000, silenced: 0 },
      { alertname: 'Calm', episodes: 1 },
    ]);
  });

  it('takes memory from the name with an id in a label, and says so', async () => {
    const stage = new Stage(400_000);
    stage.write({ alertname: 'Calm' }, TODAY_MS - 80 * DAY_MS);
    for (let id = 0; id < 2000; id++) stage.write({ alertname: 'Ids', id: String(id) }, TODAY_MS - DAY_MS + id);
    const { episodes, trimmed } = await stage.get('?limit=1000');
    expect(trimmed).toEqual(['Ids']);
    expect(episodes.length).toBeLessThan(300);
    expect([episodes[0]?.labels, episodes.at(-1)?.labels]).toEqual([
      { alertname: 'Ids', id: '1999' },
      { alertname: 'Calm' },
    ]);
  });

  it('stops writing a name for the day when it has had its bytes, and goes on with the others', async () => {
    const stage = new Stage();
    const episode = {
      labels: { alertname: 'Huge' },
      summary: 'x'.repeat(500_000),
      endsAtMs: null,
      seenAtMs: 0,
      facts: [],
    };
    for (let n = 0; n < 40; n++) {
      stage.history.write('0'.repeat(16), { ...episode, startsAtMs: n });
      await stage.history.read();
    }
    stage.history.write('1'.repeat(16), { ...episode, labels: { alertname: 'Calm' }, startsAtMs: 0 });
    await until(async () => (await stage.history.read()).names.length === 2, { what: 'the other name' });
    const { names, trimmed } = await stage.history.read();
    expect(trimmed).toEqual(['Huge']);
    expect(names[0]?.alerts.get('0'.repeat(16))?.size).toBe(34);
  });

  it.each([
    ['?since=yesterday', 'bad since "yesterday"'],
    ['?since=2&until=1', 'bad since: it is later than until'],
    ['?filter=a%3D~(', 'bad filter'],
    ['?cursor=x', 'bad cursor "x"'],
    ['?limit=0', 'bad limit "0"'],
    ['/noisiest?cursor=x', 'unknown parameter "cursor"'],
  ])('refuses %s', async (target, error) => {
    expect(await new Stage().get<string>(target)).toContain(error);
  });
});

it('the index gives all its memory back as episodes expire', async () => {
  const index = new EpisodeIndex({ maxBytes: Infinity, onEvicted: () => undefined });
  for (let n = 0; n < 20; n++) {
    const times = { startsAtMs: n * DAY_MS, endsAtMs: n * DAY_MS + 1, seenAtMs: n * DAY_MS + 1 };
    const facts = [{ kind: 'told', who: `r${n % 3}`, comment: '' }];
    index.add(`f${n % 4}`, { labels: { alertname: `A${n % 2}` }, summary: 'x'.repeat(n), ...times, facts }, 0);
  }
  await index.expire(18 * DAY_MS);
  expect(index.names().flatMap(({ alerts }) => [...alerts.keys()])).toEqual(['f2', 'f3']);
  await index.expire(20 * DAY_MS);
  expect(index.bytes).toBe(0);
});
