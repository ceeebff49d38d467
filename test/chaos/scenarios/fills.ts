import { expect } from '@jest/globals';
import { delay, Random, testSeed } from '@tandem/testing';

import { Findings } from '../../harness/judge/findings.ts';
import { auditDeduped, untilAudited } from '../../harness/judge/log/audit-deduped.ts';
import { readContents } from '../../harness/judge/log/contents.ts';
import { Scraper } from '../../harness/load/scraper.ts';
import { FlakyReceiver } from '../../harness/servers/flaky-receiver.ts';
import type { Backend, BackendSource } from '../../harness/stage/backend.ts';
import { runAllSteps, settleAll, withCleanup } from '../../harness/stage/cleanup.ts';
import type { Fleet } from '../../harness/stage/fleet.ts';
import { forwardTo, launchAlternating } from '../../harness/stage/pipeline.ts';
import { untilElected } from '../../harness/stage/tandem-api.ts';
import { rounds } from '../run.ts';

const CLUSTER = 'filled';
const TARGETS = ['t0', 't1', 't2'];
const SETTLE_MS = 4000;
const LONGEST_LIFE_MS = 3000;
const MAX_KILLS = 6;

interface FillResult {
  readonly findings: readonly string[];
  /** The number of samples that came from a standby. */
  readonly filled: number;
  /** `epoch replica reason`, in order. */
  readonly elections: readonly string[];
}

export async function expectFillsAmidKills(source: BackendSource, disturb?: () => Promise<unknown>): Promise<void> {
  const { findings, filled, elections } = await fillAmidKills(source, new Random(testSeed()), disturb);
  expect(findings).toEqual([]);
  expect(filled).toBeGreaterThan(0);
  expect(elections).toEqual(['1 a first-seen', '2 b score']);
}

/**
 * The elected replica loses two of three targets, which causes a fill and then a handover. Dedup is killed repeatedly
 * throughout, and `disturb` runs at each kill.
 */
function fillAmidKills(
  source: BackendSource,
  random: Random,
  disturb: () => Promise<unknown> = () => Promise.resolve(),
): Promise<FillResult> {
  // Handovers come after one evaluation. The failover timeout does not matter here.
  return withScrapers(source, random, {
    dedup: 'handover_after: 15s',
    failoverTimeoutMs: 30_000,
    phaseMs: 500,
    play: (fleet, scrapers) => fillAndHandOver(fleet, random, disturb, scrapers),
  });
}

/** The replicas die in turn, and dedup is killed around each failover. Their scrapes are 0.35 intervals apart. */
export function takeTurnsAmidKills(source: BackendSource, random: Random): Promise<FillResult> {
  const play: Script['play'] = async (fleet, scrapers) => {
    scrapers.a.start();
    await untilElected(fleet.first('dedup').url, CLUSTER, 'a');
    for (let turn = 0; turn < 3 * rounds(); turn++) {
      const [dying, next] = turn % 2 === 0 ? (['a', 'b'] as const) : (['b', 'a'] as const);
      scrapers[next].start();
      await delay(SETTLE_MS);
      await scrapers[dying].stop();
      await delay(random.between(0, SETTLE_MS));
      await fleet.first('dedup').kill();
      await fleet.startAll();
      await untilElected(fleet.first('dedup').url, CLUSTER, next);
    }
    await delay(SETTLE_MS);
  };
  return withScrapers(source, random, {
    dedup: 'update_timeout: 1s, update_timeout_jitter: 0s',
    failoverTimeoutMs: 3000,
    phaseMs: 350,
    play,
  });
}

interface Script {
  /** Keys of the section `dedup`. */
  readonly dedup: string;
  readonly failoverTimeoutMs: number;
  /** The delay of replica `b`'s scrapes relative to `a`'s. */
  readonly phaseMs: number;
  readonly play: (fleet: Fleet, scrapers: Readonly<Record<'a' | 'b', Scraper>>) => Promise<void>;
}

async function withScrapers(source: BackendSource, random: Random, script: Script): Promise<FillResult> {
  const ends: (() => unknown)[] = [];
  const work = async (): Promise<FillResult> => {
    const receiver = await new FlakyReceiver(random.fork()).start();
    ends.unshift(() => receiver.stop());
    const pipeline = await launchAlternating(
      await source.open(),
      `dedup: { ${script.dedup}, failover_timeout: ${script.failoverTimeoutMs}ms }\n${forwardTo({ receiver })}`,
    );
    ends.unshift(() => pipeline.stop());
    await scrape(pipeline.fleet, script);
    return audit(pipeline.backend, script);
  };
  return withCleanup(work, () => runAllSteps(ends));
}

async function scrape(fleet: Fleet, { phaseMs, play }: Script): Promise<void> {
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
}

async function fillAndHandOver(
  fleet: Fleet,
  random: Random,
  disturb: () => Promise<unknown>,
  { a, b }: Readonly<Record<'a' | 'b', Scraper>>,
): Promise<void> {
  a.start();
  await untilElected(fleet.first('dedup').url, CLUSTER, 'a');
  b.start();
  await delay(SETTLE_MS);
  a.lose('t1', 't2');
  const end = { isNear: false };
  const handover = untilElected(fleet.first('dedup').url, CLUSTER, 'b').finally(() => {
    end.isNear = true;
  });
  await settleAll([handover, killUntil(fleet, random, end, disturb)]);
  a.find();
  await delay(SETTLE_MS);
}

async function killUntil(
  fleet: Fleet,
  random: Random,
  end: { readonly isNear: boolean },
  disturb: () => Promise<unknown>,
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
  } while (!end.isNear && kills < MAX_KILLS);
}

async function audit(backend: Backend, { failoverTimeoutMs }: Script): Promise<FillResult> {
  const log = await backend.openLog();
  try {
    await untilAudited(log, backend.prefix, failoverTimeoutMs);
    const contents = await readContents(log, backend.prefix);
    const findings = new Findings();
    auditDeduped(contents, failoverTimeoutMs, findings);
    findings.excuses.print('the audit of fills');
    const elections = contents.elections.map(({ value }) => value);
    const fills = contents.deduped.filter(({ headers: { epoch, pair } }) =>
      elections.some((election) => election.epoch === epoch && election.replica !== pair?.replica),
    );
    return {
      findings: findings.lines,
      filled: fills.flatMap(({ samples }) => samples).length,
      elections: elections.map(({ epoch, replica, reason }) => `${epoch} ${replica} ${reason}`),
    };
  } finally {
    await log.close();
  }
}
