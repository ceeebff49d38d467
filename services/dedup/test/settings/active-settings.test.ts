import { describe, expect, test } from '@jest/globals';
import type { LogRecord } from '@tandem/log';
import {
  activeSettingsRecord,
  rejectRecord,
  SETTINGS_KIND,
  type SettingsInForce,
  settingsKey,
  settingsRecord,
} from '@tandem/records';
import { type LogFields, NO_LOGGER } from '@tandem/runtime/telemetry';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';

import type { DedupService, DedupSettings } from '../../src/index.ts';
import { settingsDocument } from '../../src/settings/settings-document.ts';
import {
  createInstance,
  emitted,
  recordOf,
  runToEnd,
  SETTINGS,
  T0,
  type TestRequest,
  TOPICS,
  waitFor,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

/** Without fills, the output shows when the failover happens. */
const NO_FILLS: DedupSettings = { ...SETTINGS, fill: { enabled: false } };
const QUICK: DedupSettings = { ...NO_FILLS, elections: { ...SETTINGS.elections, failoverTimeoutMs: 22_000 } };
const SLOW: DedupSettings = { ...NO_FILLS, elections: { ...SETTINGS.elections, failoverTimeoutMs: 90_000 } };

const request = (replica: string, at: number): TestRequest => ({ at, replica, samples: [['x', at]] });
/** Returns a record from the standby every 5 s. */
const standby = (from: number, to: number): readonly TestRecord[] =>
  Array.from({ length: (to - from) / 5 }, (_, i) => recordOf(request('b', from + 5 * i)));

/** Returns a settings record for `samples`. */
function settingsAt(at: number, settings: DedupSettings, readAt = at): TestRecord {
  const { json, hash } = settingsDocument(settings);
  return offered(at, { json, hash, readAtMs: T0 + readAt * 1000 });
}

function offered(
  at: number,
  what: { readonly json: string; readonly hash: string; readonly readAtMs: number },
): TestRecord {
  const pending = { outcome: null, sourcePartition: null, fromOffset: null };
  return {
    timestampMs: T0 + at * 1000,
    key: settingsKey(),
    ...settingsRecord.encode({ instance: 'x', ...what, ...pending }),
  };
}

function instanceOn(
  storage: SimulatedStorage,
  settings: DedupSettings,
  warnings: LogFields[] = [],
  now?: () => number,
): [DedupService, SimulatedLog] {
  const log = new SimulatedLog(storage);
  const logger = { ...NO_LOGGER, warn: (fields: LogFields) => warnings.push(fields) };
  return [
    createInstance({ log, leases: new ScriptedLeases(), settings, logger, ...(now === undefined ? {} : { now }) }),
    log,
  ];
}

async function process(
  storage: SimulatedStorage,
  records: readonly TestRecord[],
  settings: DedupSettings,
  now?: () => number,
): Promise<void> {
  storage.append(TOPICS.samples, 0, records);
  const [service, log] = instanceOn(storage, settings, [], now);
  await runToEnd(storage, service, log);
}

function settingsOutcomes(storage: SimulatedStorage): readonly unknown[] {
  return storage.records(TOPICS.commands).map((record) => {
    const decoded = settingsRecord.decode(record);
    if (!decoded.ok) throw new Error(decoded.problem);
    const { hash, outcome, fromOffset } = decoded.value;
    return [hash, outcome, fromOffset];
  });
}

const settingsInSamples = (storage: SimulatedStorage): readonly string[] =>
  storage
    .records(TOPICS.samples)
    .filter(({ headers }) => headers['kind'] === SETTINGS_KIND)
    .map((record) => {
      const decoded = settingsRecord.decode(record);
      return decoded.ok ? decoded.value.hash : decoded.problem;
    });

const isSettingsRecord = ({ headers }: LogRecord): boolean => headers['kind'] === SETTINGS_KIND;

/** Returns an active settings record for `clusters`. */
function storedSettings(changes: SettingsInForce['changes']): TestRecord {
  return { timestampMs: 0, key: settingsKey(), ...activeSettingsRecord.encode({ changes }) };
}

/** Returns the hashes in the newest active settings record of partition 0. */
function storedHashes(storage: SimulatedStorage): readonly string[] {
  const stored = storage.records(TOPICS.clusters).findLast(isSettingsRecord);
  const decoded = activeSettingsRecord.decode(stored ?? { value: null, headers: {} });
  return decoded.ok ? decoded.value.changes.map(({ hash }) => hash) : [decoded.problem];
}

const hashOf = (settings: DedupSettings): string => settingsDocument(settings).hash;

describe('active settings', () => {
  test('a new partition starts with the configured settings and records them', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [recordOf(request('a', 0))], QUICK);
    expect(settingsOutcomes(storage)).toEqual([[hashOf(QUICK), 'first', 0]]);
    expect(settingsInSamples(storage)).toEqual([]);
    const stored = storage.records(TOPICS.clusters).find(({ headers }) => headers['kind'] === SETTINGS_KIND);
    const decoded = activeSettingsRecord.decode(stored ?? { value: null, headers: {} });
    expect(decoded).toMatchObject({ value: { changes: [{ fromOffset: 0, ...settingsDocument(QUICK) }] } });
  });

  test('a new configuration is appended once and applies only from its offset', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [recordOf(request('a', 0))], SLOW);
    // QUICK would fail over after 22 s, but it is appended after these records.
    await process(storage, standby(5, 50), QUICK);
    expect(emitted(storage)).toEqual(['x@0']);
    await waitFor(() => settingsInSamples(storage).length > 0, 'the settings to be in the log');
    await process(storage, standby(50, 60), QUICK);
    expect(emitted(storage)[0]).toBe('x@0');
    expect(emitted(storage)).toContain('x@55');
    expect(settingsInSamples(storage)).toEqual([hashOf(QUICK)]);
    expect(settingsOutcomes(storage)).toEqual([
      [hashOf(SLOW), 'first', 0],
      [hashOf(QUICK), 'applied', 11],
    ]);
  });

  test('the most recently read configuration stays active, and an outdated owner warns', async () => {
    const storage = new SimulatedStorage();
    const warnings: LogFields[] = [];
    const [early, earlyLog] = instanceOn(storage, SLOW, warnings);
    await process(storage, [recordOf(request('a', 0))], QUICK);
    await runToEnd(storage, early, earlyLog);
    expect(settingsInSamples(storage)).toEqual([]);
    expect(warnings).toContainEqual({ partition: 0, configured: hashOf(SLOW), in_force: hashOf(QUICK), of: 'd1' });
  });

  test('settings read earlier than the active settings are ignored', async () => {
    const storage = new SimulatedStorage();
    await process(
      storage,
      [recordOf(request('a', 0)), settingsAt(1, SLOW), settingsAt(2, QUICK, 0), ...standby(5, 60)],
      QUICK,
      () => T0,
    );
    expect(settingsOutcomes(storage).slice(1)).toEqual([
      [hashOf(SLOW), 'applied', 2],
      [hashOf(QUICK), 'older', null],
    ]);
    expect(emitted(storage)).toEqual(['x@0']);
  });

  test('a clock that is ahead does not block later settings', async () => {
    const storage = new SimulatedStorage();
    const records = [recordOf(request('a', 0)), settingsAt(1, SLOW, 1_000_000), settingsAt(2, QUICK, 2)];
    await process(storage, records, QUICK);
    expect(settingsOutcomes(storage).at(-1)).toEqual([hashOf(QUICK), 'applied', 3]);
  });

  test('settings from a time when all clocks were ahead give way to those of the next start', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [recordOf(request('a', 0)), settingsAt(86_400, SLOW), ...standby(5, 10)], QUICK);
    storage.clock = { timestampMs: T0 + 10_000 };
    const [service, log] = instanceOn(storage, QUICK, [], () => T0 + 10_000);
    await runToEnd(storage, service, log);
    expect(storedHashes(storage).slice(-2)).toEqual([hashOf(SLOW), hashOf(QUICK)]);
  });

  test('re-reading the active settings supersedes settings read in between', async () => {
    const storage = new SimulatedStorage();
    await process(
      storage,
      [recordOf(request('a', 0)), settingsAt(1, SLOW, 1), settingsAt(5, SLOW, 5), settingsAt(6, QUICK, 3)],
      QUICK,
      () => T0,
    );
    expect(settingsOutcomes(storage).slice(1)).toEqual([
      [hashOf(SLOW), 'applied', 2],
      [hashOf(SLOW), 'renewed', null],
      [hashOf(QUICK), 'older', null],
    ]);
    const stored = storage.records(TOPICS.clusters).findLast(({ headers }) => headers['kind'] === SETTINGS_KIND);
    expect(activeSettingsRecord.decode(stored ?? { value: null, headers: {} })).toMatchObject({
      value: { changes: [{ hash: hashOf(QUICK) }, { hash: hashOf(SLOW), fromOffset: 2, readAtMs: T0 + 5000 }] },
    });
  });

  test('invalid settings are rejected and the previous settings stay active', async () => {
    const storage = new SimulatedStorage();
    const json = JSON.stringify({ ...JSON.parse(settingsDocument(SLOW).json), replicaLabel: 7 });
    const broken = offered(1, { json, hash: 'f'.repeat(16), readAtMs: T0 });
    await process(storage, [recordOf(request('a', 0)), broken, ...standby(5, 40)], QUICK);
    const [reject] = storage.records(TOPICS.rejects).map((record) => rejectRecord.decode(record));
    expect(reject).toMatchObject({
      value: { reason: 'bad-settings', detail: expect.stringContaining('replicaLabel') },
    });
    expect(emitted(storage)).toContain('x@35');
  });

  test('unread settings with keys that have since gone are applied', async () => {
    const storage = new SimulatedStorage();
    const gone = { seamWindowMs: 120_000, fill: { enabled: true, up: 'any' } };
    const json = JSON.stringify({ ...JSON.parse(settingsDocument(SLOW).json), ...gone });
    const hash = 'f'.repeat(16);
    await process(
      storage,
      [recordOf(request('a', 0)), offered(1, { json, hash, readAtMs: T0 + 1000 }), ...standby(5, 40)],
      QUICK,
      () => T0,
    );
    expect(settingsOutcomes(storage).at(-1)).toEqual([hash, 'applied', 2]);
    expect(emitted(storage)).toEqual(['x@0']);
  });

  test('unreadable stored settings give way to the configured ones', async () => {
    const storage = new SimulatedStorage();
    storage.append(TOPICS.clusters, 0, [{ ...storedSettings([]), value: Uint8Array.of(0xff) }]);
    await process(storage, [recordOf(request('a', 0))], QUICK);
    expect([storedHashes(storage), emitted(storage)]).toEqual([[hashOf(QUICK)], ['x@0']]);
  });

  test('newer settings that no running instance has any more are withdrawn', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [recordOf(request('a', 0))], QUICK, () => T0 - 800_000);
    let nowMs = T0 - 810_000;
    const isAbandoned = (hash: string): Promise<boolean> => {
      nowMs = T0 - 700_000;
      return Promise.resolve(hash === hashOf(QUICK));
    };
    const log = new SimulatedLog(storage);
    const service = createInstance({
      log,
      leases: new ScriptedLeases(),
      settings: SLOW,
      now: () => nowMs,
      clock: SYSTEM_CLOCK,
      isAbandoned,
    });
    await service.start(new AbortController().signal);
    await waitFor(() => storedHashes(storage).at(-1) === hashOf(SLOW), 'the settings to be withdrawn');
    await service.stop();
    expect([nowMs, storedHashes(storage)]).toEqual([T0 - 700_000, [hashOf(QUICK), hashOf(SLOW)]]);
  });

  test('a reload can be reverted before it is applied', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [recordOf(request('a', 0))], SLOW);
    const [service] = instanceOn(storage, SLOW);
    await service.start(new AbortController().signal);
    await waitFor(() => service.status().partitions.every(({ phase }) => phase === 'running'), 'the partition');
    service.reload(QUICK);
    service.reload(SLOW);
    await waitFor(() => settingsOutcomes(storage).length === 3, 'both reloads to be applied');
    await service.stop();
    expect(settingsOutcomes(storage).at(-1)).toEqual([hashOf(SLOW), 'applied', 3]);
    expect(storedHashes(storage).at(-1)).toBe(hashOf(SLOW));
  });

  test('a new owner supersedes older settings that were pending at the takeover', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [recordOf(request('a', 0))], SLOW);
    // These settings were read after the active settings but before the new owner's configuration.
    const { json, hash } = settingsDocument(QUICK);
    const pending = offered(1, { json, hash, readAtMs: T0 - 900_000 });
    storage.append(TOPICS.samples, 0, [pending]);
    const [service] = instanceOn(storage, SLOW, [], () => T0 - 800_000);
    await service.start(new AbortController().signal);
    await waitFor(() => settingsOutcomes(storage).length === 3, 'the pending settings to be superseded');
    await service.stop();
    expect(settingsOutcomes(storage).slice(1)).toEqual([
      [hashOf(QUICK), 'applied', 2],
      [hashOf(SLOW), 'applied', 3],
    ]);
  });

  test('a reload appends the configuration to every owned partition', async () => {
    const storage = new SimulatedStorage(2);
    const [service] = instanceOn(storage, SLOW);
    await service.start(new AbortController().signal);
    storage.append(TOPICS.samples, 0, [recordOf(request('a', 0))]);
    await waitFor(() => service.status().partitions.every(({ phase }) => phase === 'running'), 'the partitions');
    service.reload(QUICK);
    await waitFor(() => storage.records(TOPICS.samples, 1).length > 0, 'settings in the other partition');
    await waitFor(() => service.status().degraded.length === 0, 'the settings to be active');
    await service.stop();
    expect(settingsInSamples(storage)).toEqual([hashOf(QUICK)]);
  });
});
