import { expect } from '@jest/globals';
import { Random, testSeed } from '@tandem/testing';

import { type RunOptions, withRun } from '../run.ts';
import { failOver, type FailoverStory } from './failover.ts';
import { type Disturbance, failOverAmid, rebalance } from './failover-amid.ts';
import { killAtRandom } from './kills.ts';
import { fillAmidKills } from './fill-amid-kills.ts';
import { scaleOut } from './scale-out.ts';
import { pauseBeyondSession } from './zombie.ts';
import { type BackendSource } from '../stage/backend.ts';

/** These clusters cover all partitions. */
export const SPREAD = ['c0', 'c1', 'c2', 'c3', 'c4'];

const PAIRS = ['c0', 'c1'];

export async function expectToSurviveKills(
  source: BackendSource,
  load: Pick<RunOptions, 'intervalMs'> = {},
): Promise<void> {
  const size = { ingest: 2, dedup: 1, rollup: 1, forward: 1 };
  const verdict = await withRun({ title: 'kills', source, size, clusters: ['c0', 'c1'], ...load }, killAtRandom);
  expect(verdict.findings).toEqual([]);
  expect(verdict.evaluations).toBeGreaterThan(0);
}

/** Only the stopped replica's cluster may have a second election, and only after the failover timeout. */
export async function expectOneFailover(source: BackendSource): Promise<void> {
  const size = { ingest: 1, dedup: 1, forward: 1 };
  const clusters = ['c0', 'c1'];
  const failoverTimeoutMs = 5000;
  let story: FailoverStory | undefined;
  const verdict = await withRun({ title: 'failover', source, size, clusters, failoverTimeoutMs }, async (run) => {
    story = await failOver(run, 'c0');
  });
  expect(verdict.findings).toEqual([]);
  const elections = verdict.elections.map(({ cluster, epoch, replica }) => `${cluster} ${epoch} ${replica}`);
  const [other] = elections.filter((one) => one.startsWith('c1'));
  expect(elections.toSorted()).toEqual([`c0 1 ${story?.before ?? ''}`, `c0 2 ${story?.after ?? ''}`, other]);
  const second = verdict.elections.find(({ epoch }) => epoch === 2);
  expect(second?.silenceMs).toBeGreaterThanOrEqual(failoverTimeoutMs);
}

export async function expectToScaleOut(source: BackendSource): Promise<void> {
  const size = { ingest: 3, dedup: 2, forward: 2 };
  const verdict = await withRun({ title: 'scale-out', source, size, clusters: SPREAD }, scaleOut);
  expect(verdict.findings).toEqual([]);
}

export async function expectNoZombies(source: BackendSource): Promise<void> {
  const size = { ingest: 1, dedup: 2, rollup: 2, forward: 2 };
  const verdict = await withRun({ title: 'zombies', source, size, clusters: SPREAD }, pauseBeyondSession);
  expect(verdict.findings).toEqual([]);
  expect(verdict.evaluations).toBeGreaterThan(0);
}

export async function expectFailoversAmidRebalances(source: BackendSource): Promise<void> {
  const size = { ingest: 1, dedup: 3, forward: 1 };
  const { stories, elections } = await failOversAmid({ title: 'rebalances', source, size, clusters: PAIRS }, rebalance);
  const firsts = stories.map(({ cluster, before }) => `${cluster} 1 ${before}`);
  const seconds = stories.map(({ cluster, after }) => `${cluster} 2 ${after}`);
  expect(elections.toSorted()).toEqual([...firsts, ...seconds].toSorted());
}

/** Expects every cluster to fail over without loss while Kafka or Redis is disrupted. */
export async function expectFailoversAmid(options: RunOptions, disturb: Disturbance): Promise<void> {
  const { stories, elections } = await failOversAmid(options, disturb);
  // Extra elections are allowed, because a sender that waits for the broker can be silent for the failover timeout.
  for (const { cluster, before, after } of stories) {
    expect(after).not.toBe(before);
    expect(elections).toEqual(expect.arrayContaining([expect.stringMatching(`^${cluster} \\d+ ${after}$`)]));
  }
}

async function failOversAmid(
  options: RunOptions,
  disturb: Disturbance,
): Promise<{ readonly stories: readonly FailoverStory[]; readonly elections: readonly string[] }> {
  let stories: readonly FailoverStory[] = [];
  const verdict = await withRun(options, async (run) => {
    stories = await failOverAmid(run, disturb);
  });
  expect(verdict.findings).toEqual([]);
  expect(stories).not.toEqual([]);
  return {
    stories,
    elections: verdict.elections.map(({ cluster, epoch, replica }) => `${cluster} ${epoch} ${replica}`),
  };
}

export async function expectFillsAmidKills(source: BackendSource, disturb?: () => Promise<unknown>): Promise<void> {
  const { findings, filled, elections } = await fillAmidKills(source, new Random(testSeed()), disturb);
  expect(findings).toEqual([]);
  expect(filled).toBeGreaterThan(0);
  expect(elections).toEqual(['1 a first-seen', '2 b score']);
}
