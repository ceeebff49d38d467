import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { topicName } from '@tandem/log';
import { delay, type Random, until } from '@tandem/testing';

import { allEnded, takeAll, withEnd } from '../ending.ts';
import { type Contents, readContents } from '../audit/contents.ts';
import { auditFill } from '../audit/audit-fill.ts';
import { Scraper } from '../load/scraper.ts';
import { type Backend, type BackendSource, PARTITIONS } from '../stage/backend.ts';
import { dedupStatus, Fleet } from '../stage/fleet.ts';
import { Receiver } from '../stage/receiver.ts';
import { rounds } from './rounds.ts';

const CLUSTER = 'filled';
const TARGETS = ['t0', 't1', 't2'];
const CALM_MS = 4000;
const LONGEST_LIFE_MS = 3000;
const MOST_KILLS = 6;

export interface FillVerdict {
  readonly findings: readonly string[];
  /** The number of filled samples. */
  readonly filled: number;
  /** `epoch replica reason`, in order. */
  readonly elections: readonly string[];
}

/**
 * The elected replica loses two of three targets, which causes a fill and then a handover. Dedup is killed repeatedly
 * throughout, and `disturb` runs at each kill.
 */
export function fillAmidKills(
  source: BackendSource,
  random: Random,
  disturb: () => Promise<unknown> = () => Promise.resolve(),
): Promise<FillVerdict> {
  // Handovers come after one evaluation. The failover timeout does not matter here.
  return withScrapers(source, random, {
    dedup: 'handover_after: 15s',
    phaseMs: 500,
    play: (fleet, scrapers) => fillAndHandOver(fleet, { random, disturb, scrapers }),
  });
}

/** The replicas die in turn, and dedup is killed around each failover. Their scrapes are 0.35 intervals apart. */
export function takeTurnsAmidKills(source: BackendSource, random: Random): Promise<FillVerdict> {
  const play: Script['play'] = async (fleet, scrapers) => {
    scrapers.a.start();
    await untilElected(fleet, 'a');
    for (let turn = 0; turn < 3 * rounds(); turn++) {
      const [dying, next] = turn % 2 === 0 ? (['a', 'b'] as const) : (['b', 'a'] as const);
      scrapers[next].start();
      await delay(CALM_MS);
      await scrapers[dying].stop();
      await delay(random.between(0, CALM_MS));
      await fleet.first('dedup').kill();
      await fleet.startAll();
      await untilElected(fleet, next);
    }
    await delay(CALM_MS);
  };
  return withScrapers(source, random, {
    dedup: 'update_timeout: 1s, update_timeout_jitter: 0s, failover_timeout: 3s',
    phaseMs: 350,
    play,
  });
}

interface Script {
  /** Keys of the section `dedup`. */
  readonly dedup: string;
  /** The delay of replica `b`'s scrapes relative to `a`'s. */
  readonly phaseMs: number;
  readonly play: (fleet: Fleet, scrapers: Readonly<Record<'a' | 'b', Scraper>>) => Promise<void>;
}

async function withScrapers(source: BackendSource, random: Random, script: Script): Promise<FillVerdict> {
  const outputDir = mkdtempSync(join(tmpdir(), `tandem-chaos-${source.name}-fills-`));
  const backend = await source.open();
  const ends: (() => unknown)[] = [() => backend.remove(), () => rmSync(outputDir, { recursive: true, force: true })];
  const work = async (): Promise<FillVerdict> => {
    const receiver = await new Receiver(random.fork()).start();
    ends.unshift(() => receiver.stop());
    const config = backend.config + configOf(receiver, script);
    const fleet = await Fleet.launch({ config, dir: backend.dir }, outputDir, { ingest: 1, dedup: 1, forward: 1 });
    ends.unshift(() => fleet.stop());
    const scrapers = await scrape(fleet, script);
    const contents = await settled(backend);
    return auditFill(contents, { cluster: CLUSTER, targets: TARGETS, scrapers });
  };
  return withEnd(work, () => takeAll(ends));
}

async function scrape(fleet: Fleet, { phaseMs, play }: Script): Promise<readonly Scraper[]> {
  const { url } = fleet.first('ingest');
  const common = { cluster: CLUSTER, targets: TARGETS, url };
  const a = new Scraper({ ...common, replica: 'a', phaseMs: 0 });
  const b = new Scraper({ ...common, replica: 'b', phaseMs });
  try {
    await play(fleet, { a, b });
    await Promise.all([a.stop(), b.stop()]);
  } finally {
    // Without ingest, the requests in flight would be retried forever.
    await Promise.all([a.abandon(), b.abandon()]);
  }
  return [a, b];
}

async function fillAndHandOver(
  fleet: Fleet,
  {
    random,
    disturb,
    scrapers: { a, b },
  }: {
    readonly random: Random;
    readonly disturb: () => Promise<unknown>;
    readonly scrapers: Readonly<Record<'a' | 'b', Scraper>>;
  },
): Promise<void> {
  a.start();
  await untilElected(fleet, 'a');
  b.start();
  await delay(CALM_MS);
  a.lose('t1', 't2');
  const end = { isNear: false };
  const handover = untilElected(fleet, 'b').finally(() => {
    end.isNear = true;
  });
  await allEnded([handover, killUntil(fleet, random, { end, disturb })]);
  a.find();
  await delay(CALM_MS);
}

async function killUntil(
  fleet: Fleet,
  random: Random,
  { end, disturb }: { readonly end: { readonly isNear: boolean }; readonly disturb: () => Promise<unknown> },
): Promise<void> {
  const dedup = fleet.first('dedup');
  let kills = 0;
  do {
    await delay(random.between(0, LONGEST_LIFE_MS));
    await dedup.kill();
    await disturb();
    dedup.start();
    await dedup.ready();
    kills += 1;
    // On a busy machine a short-lived process may make no progress, so the kills are limited.
  } while (!end.isNear && kills < MOST_KILLS);
}

async function untilElected(fleet: Fleet, replica: string): Promise<void> {
  await until(
    async () => {
      const { clusters } = await dedupStatus(fleet.first('dedup'));
      return clusters.some(({ cluster, elected }) => cluster === CLUSTER && elected?.replica === replica);
    },
    { what: `replica ${replica} elected`, intervalMs: 100 },
  );
}

async function settled(backend: Backend): Promise<Contents> {
  const log = await backend.openLog();
  try {
    const topic = topicName(backend.prefix, 'samples');
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const { end } = await log.bounds(topic, partition);
      const isDone = async (): Promise<boolean> =>
        ((await log.committed(`${backend.prefix}dedup`, topic, partition)) ?? 0) >= end;
      await until(isDone, { what: `dedup at the end of partition ${partition}`, intervalMs: 100 });
    }
    return await readContents(log, backend.prefix);
  } finally {
    await log.close();
  }
}

function configOf({ writeUrl }: Receiver, { dedup }: Script): string {
  return `
dedup: { ${dedup} }
forward:
  targets: [{ name: receiver, url: "${writeUrl}" }]
`;
}
