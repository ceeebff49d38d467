// The tests on stored data show that the migration leaves a sound log. This one shows that it leaves the same log,
// wherever a first run has ended.
import { hash } from 'node:crypto';
import { cp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { type Log, type LogRecord, readLayout, requireLayout } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { type Installation, migrate, migrateInstallation } from '@tandem/migrate';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { tandemSchema } from '@tandem/tandem';
import { testCases, Webhook } from '@tandem/testing';
import { withActiveLayout } from '@tandem/topics/setup';

import { readTopic } from '../../harness/stage/topics.ts';
import { Killed, Writes } from './dying-log.ts';
import { unpack } from './fixtures.ts';
import { recordedGroups } from './held-work.ts';
import { has, OLD_COMMITS, type OldCommit } from './old-build.ts';
import { TENANT_RULES } from './own-clocks.ts';
import { Site } from './site.ts';

const PREFIX = 'tandem.';
const LAYOUT = `${PREFIX}layout`;
/** The copies of an interrupted run stay in these topics, and the commit of the next run leads past them. */
const READ_FROM_COMMIT = new Set([`${PREFIX}partials`, `${PREFIX}aggregates`]);
const { signal } = new AbortController();

/** The clock stands still, an hour after the recordings, so that all runs write the same times. */
const NOW_MS = Date.parse('2024-01-01T13:00:00Z');

beforeAll(() => void jest.spyOn(Date, 'now').mockReturnValue(NOW_MS));
afterAll(() => void jest.restoreAllMocks());

async function installationOf(site: Site, commit: OldCommit): Promise<Installation> {
  unpack(commit, 'embedded', site.dir);
  const names = [
    'store',
    'down',
    'rejecting',
    ...(has(commit, 'heldWork') ? ['throttling'] : []),
    ...(has(commit, 'ownClocks') ? ['reduced'] : []),
  ];
  await site.configure({
    commit,
    servers: undefined,
    targets: Object.fromEntries(names.map((name) => [name, `http://127.0.0.1:1/${name}`])),
    webhook: site.own(await Webhook.start()),
    groups: recordedGroups(commit),
    tenantRules: has(commit, 'ownClocks') ? TENANT_RULES : undefined,
  });
  const keys = JSON.parse(await readFile(join(site.dir, 'tandem.yaml'), 'utf8')) as object;
  const unused = (): Promise<never> => Promise.reject(new Error('a migration of this folder needs no server'));
  return {
    config: tandemSchema.parse({ ...keys, storage: { path: join(site.dir, 'data') } }),
    logger: NO_LOGGER,
    needs: () => undefined,
    unsealedMs: () => 0,
    openKafka: unused,
    deliver: () => Promise.resolve(() => Promise.resolve()),
  };
}

/** Ends a migration before its first step. The folders of the first two releases have been converted by then. */
async function killAtOnce(installation: Installation): Promise<void> {
  const report = (text: string): void => {
    if (text.startsWith('migrating')) throw new Killed();
  };
  await expect(migrateInstallation(installation, { report, signal, waitMs: 0 })).rejects.toThrow(Killed);
}

function digestOf({ key, value, headers }: LogRecord): string {
  const bytes = [key, value].map((each) => each && Buffer.from(each).toString('base64'));
  return hash('sha256', JSON.stringify([bytes, headers]));
}

/** Returns all that services see of the topics and groups that were written to. */
async function stateOf(driver: Log, { config }: Installation, { topics, commits }: Writes): Promise<object> {
  const log = withActiveLayout(driver, config);
  const state: Record<string, unknown> = { layout: { ...(await readLayout(driver, LAYOUT)), compactedTo: undefined } };
  for (const [name, { group, topic, partition }] of commits) {
    if (topic === LAYOUT) continue;
    const from = (await log.committed(group, topic, partition)) ?? 0;
    const { end } = await log.bounds(topic, partition);
    const batches = await Array.fromAsync(log.read({ topic, partition, from, until: end }));
    const unread = batches.flatMap(({ records }) => records.map(digestOf));
    state[name] = { unread, progress: (await log.committedProgress(group, topic, partition))?.progress };
  }
  for (const topic of topics.difference(new Set([LAYOUT]))) {
    const records = await Array.fromAsync(readTopic(log, topic));
    // A repeated step may write the keys of a compacted topic in another order.
    const digests = records.map(({ partition, record }) => `${partition} ${digestOf(record)}`).toSorted();
    state[topic] = READ_FROM_COMMIT.has(topic) ? new Set(digests) : digests;
  }
  return state;
}

/** Migrates a copy of the folder. With `diesAfter`, it kills the migration after that many writes and runs it again. */
async function migrateCopy(installation: Installation, diesAfter?: number): Promise<{ state: object; writes: number }> {
  const data = installation.config.storage.path;
  const path = join(data, 'copy');
  await cp(join(data, 'log'), path, { recursive: true });
  const driver = await openEmbeddedLog({ path, needs: () => undefined, housekeepingMs: Infinity });
  const writes = new Writes();
  const alone = { consumers: () => Promise.resolve([]), waitMs: 0, quietMs: 0, stallMs: 0 };
  const run = (allowed?: number): Promise<unknown> =>
    migrate({ ...installation, ...alone, driver: writes.watch(driver, allowed), signal, report: () => undefined });
  try {
    if (diesAfter !== undefined) {
      await expect(run(diesAfter)).rejects.toThrow(Killed);
      await expect(requireLayout(driver, PREFIX)).rejects.toMatchObject({ reason: 'earlier-format' });
    }
    await run();
    return { state: await stateOf(driver, installation, writes), writes: writes.count };
  } finally {
    await driver.close();
    await rm(path, { recursive: true });
  }
}

async function expectSameLog(installation: Installation): Promise<void> {
  await killAtOnce(installation);
  const { state, writes } = await migrateCopy(installation);
  expect(writes).toBeGreaterThan(3);
  for (let diesAfter = 1; diesAfter < writes; diesAfter++) {
    const again = await migrateCopy(installation, diesAfter);
    expect({ diesAfter, ...again.state }).toEqual({ diesAfter, ...state });
  }
}

test.concurrent.each(testCases(3, OLD_COMMITS.toReversed()))(
  'the migration of %s can be killed at each of its writes, and runs again',
  async (commit) => {
    const site = new Site();
    try {
      await expectSameLog(await installationOf(site, commit));
    } finally {
      await site.stop();
    }
  },
  900_000,
);
