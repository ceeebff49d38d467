import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { Report } from '@tandem/admin/terminal/output';
import { printed, type WithJson } from '@tandem/admin/test/printed';
import { clusterIdOf } from '@tandem/records';

import { clusterHistory as clusterHistoryAnswer } from '../../src/commands/history.ts';
import type { HistoryQuery } from '../../src/history/history.ts';
import { clusterOutput, electionOutput, T0, TOPICS } from '../ha-log.ts';
import { commandOutput, SamplesLog } from '../samples-log.ts';
import { documentOf, type DocumentOptions, settingsOutput } from './settings-log.ts';

const clusterHistory = printed(clusterHistoryAnswer);

const SECOND = 1000;
const MINUTE = 60_000;

let stage: SamplesLog;
beforeEach(async () => {
  stage = await new SamplesLog().create();
  await stage.at(0, clusterOutput());
});
afterEach(() => stage.log.close());

const history = (over: Partial<WithJson<HistoryQuery>> = {}): Promise<Report> =>
  clusterHistory(stage.log, TOPICS, {
    tenant: undefined,
    cluster: 'prod',
    sinceMs: undefined,
    limit: 100,
    json: true,
    nowMs: T0 + 10 * MINUTE,
    ...over,
  });
const parsed = async (over?: Partial<WithJson<HistoryQuery>>): Promise<unknown> =>
  JSON.parse((await history(over)).text);
const timeout = (seconds: number, options?: DocumentOptions): string =>
  documentOf({ failoverTimeoutMs: seconds * SECOND }, options);
const first = settingsOutput(timeout(30), { outcome: 'first', sourcePartition: 0, fromOffset: 0 });
const applied = settingsOutput(timeout(10), {
  outcome: 'applied',
  sourcePartition: 0,
  fromOffset: 50,
  instance: 'dedup-1',
});

describe('settings changes in tandem ha history', () => {
  it('shows the time, instance and changed values between the elections', async () => {
    await stage.at(0, first, electionOutput());
    await stage.at(MINUTE, applied, electionOutput({ epoch: 2, electedAtMs: T0 + 2 * MINUTE, sourceOffset: 70 }));
    expect(await parsed()).toMatchObject([
      { kind: 'settings', outcome: 'first' },
      { kind: 'election', epoch: 1 },
      {
        kind: 'settings',
        time: '2026-03-01T12:01:00.000Z',
        instance: 'dedup-1',
        outcome: 'applied',
        changes: [{ setting: 'failover_timeout', from: '30s', to: '10s' }],
        problem: null,
        partition: 0,
        from_offset: 50,
      },
      { kind: 'election', epoch: 2 },
    ]);
    const { text } = await history({ json: false });
    expect(text).toMatch(
      /^- +2026-03-01T12:01:00.000Z \(9m ago\) +- +settings of dedup-1 applied: failover_timeout 30s → 10s +- .* 0\/50$/m,
    );
  });

  it('orders by offset if a lagging dedup recorded the settings late', async () => {
    await stage.at(0, first, electionOutput());
    await stage.at(5 * MINUTE, electionOutput({ epoch: 2, electedAtMs: T0 + MINUTE, sourceOffset: 49 }), applied);
    await stage.at(5 * MINUTE, electionOutput({ epoch: 3, electedAtMs: T0 + 2 * MINUTE, sourceOffset: 50 }));
    expect(await parsed()).toMatchObject([{}, { epoch: 1 }, { epoch: 2 }, { outcome: 'applied' }, { epoch: 3 }]);
  });

  it('shows what unapplied settings would have changed', async () => {
    const older = settingsOutput(timeout(20), { outcome: 'older', sourcePartition: 0 });
    const renewed = settingsOutput(timeout(30), { outcome: 'renewed', sourcePartition: 0 });
    await stage.at(0, first, older, renewed, applied);
    expect(await parsed()).toMatchObject([
      { outcome: 'first', changes: expect.arrayContaining([{ setting: 'failover_timeout', from: null, to: '30s' }]) },
      { outcome: 'older', from_offset: null, changes: [{ setting: 'failover_timeout', from: '30s', to: '20s' }] },
      { outcome: 'renewed', changes: [] },
      { outcome: 'applied', changes: [{ from: '30s', to: '10s' }] },
    ]);
    const { text } = await history({ json: false });
    expect(text).toContain('settings of dedup-0 first: initial settings of the partition');
    expect(text).toContain('settings of dedup-0 renewed: nothing changes for this cluster');
  });

  it('shows only changes that affect the cluster, including overrides, bounds and fill', async () => {
    const own = { tenant: 't', cluster: clusterIdOf('t', 'prod') };
    const others = { tenant: 't', cluster: clusterIdOf('t', 'other'), settings: { failoverTimeoutMs: MINUTE } };
    const learned = { ...own, settings: { learned: { leastMs: 10_000, mostMs: MINUTE } } };
    const note = { outcome: 'applied', sourcePartition: 0 };
    await stage.at(
      0,
      first,
      settingsOutput(timeout(30, { overrides: [others] }), { ...note, fromOffset: 10 }),
      settingsOutput(timeout(30, { overrides: [learned], fill: { enabled: true } }), {
        ...note,
        fromOffset: 20,
      }),
    );
    expect(await parsed()).toMatchObject([
      {},
      { changes: [] },
      {
        changes: [
          { setting: 'failover_timeout', from: '30s', to: 'auto (10s to 1m)' },
          { setting: 'fill', from: 'false', to: 'true' },
        ],
      },
    ]);
  });

  it('uses only the cluster’s partition, of heartbeats if it is spread', async () => {
    const elsewhere = settingsOutput(timeout(10), { outcome: 'applied', sourcePartition: 1, fromOffset: 1 });
    const note = { outcome: 'first', sourcePartition: 0, fromOffset: 0 };
    const ofHeartbeats = settingsOutput(timeout(15), { ...note, instance: 'elector' }, 'heartbeats');
    await stage.at(0, first, elsewhere, ofHeartbeats, commandOutput(TOPICS.commands, 'pin'));
    expect(await parsed()).toMatchObject([{ instance: 'dedup-0' }]);
    await stage.at(0, clusterOutput({ shards: 4 }));
    expect(await parsed()).toMatchObject([{ instance: 'elector' }]);
  });

  it('honours --since and --limit', async () => {
    await stage.at(0, first, electionOutput());
    await stage.at(MINUTE, applied);
    expect(await parsed({ sinceMs: 9 * MINUTE })).toMatchObject([
      { outcome: 'applied', changes: [{ from: '30s', to: '10s' }] },
    ]);
    const { text, notes } = await history({ limit: 1 });
    expect(JSON.parse(text)).toMatchObject([{ outcome: 'applied' }]);
    expect(notes).toEqual(['the newest 1 of 3 elections and settings: raise --limit to see more']);
  });

  it('reports settings from a newer version and counts unreadable records', async () => {
    const newer = settingsOutput('{"new":1}', { outcome: 'applied', sourcePartition: 0, fromOffset: 9 });
    await stage.at(0, first, newer, applied, { ...applied, value: Buffer.from('no Avro') });
    const { text, notes } = await history();
    expect(JSON.parse(text)).toMatchObject([
      {},
      { changes: [], problem: expect.stringContaining('cannot be applied') },
      { changes: [{ from: '30s', to: '10s' }] },
    ]);
    expect(notes).toContain('1 record of tandem.commands cannot be read and is skipped');
  });
});
