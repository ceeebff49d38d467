// Two ways to take records through one instance of dedup, and to see at which of them it writes each output.
import type { Claim } from '@tandem/log';
import { createMetrics, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { ClusterLimit } from '../../src/clusters/cluster-limit.ts';
import { ClusterSlots } from '../../src/clusters/cluster-slots.ts';
import { DedupObserver } from '../../src/clusters/observer.ts';
import type { InstanceContext } from '../../src/context.ts';
import type { DedupSettings } from '../../src/index.ts';
import { DEDUP_METRICS } from '../../src/metrics.ts';
import type { ClaimContext } from '../../src/partition/claim-state.ts';
import { CommitLoop } from '../../src/partition/commit-loop.ts';
import { takeOver } from '../../src/partition/take-over.ts';
import { settingsDocument } from '../../src/settings/settings-document.ts';
import { timedReader } from '../../src/timed-reader.ts';
import { CountingClock } from '../support/counting-clock.ts';
import { createInstance, T0, TOPICS, waitFor } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, type SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

/** Returns, for each new record of `deduped`, the append time of the input at which it was written, in Unix ms. */
export type Driver = (
  storage: SimulatedStorage,
  records: readonly TestRecord[],
  settings: DedupSettings,
) => Promise<readonly number[]>;

/** Runs the whole service, and waits for the commit of each record. `onMetrics` gets its metrics at the end. */
export function throughService(onMetrics?: (text: string) => void): Driver {
  return async (storage, records, settings) => {
    const log = new SimulatedLog(storage);
    const metrics = newMetrics();
    const service = createInstance({ log, leases: new ScriptedLeases(), settings, metrics });
    const outputs = storage.records(TOPICS.deduped);
    const before = outputs.length;
    const timesMs: number[] = [];
    await service.start(new AbortController().signal);
    for (const record of records) {
      storage.append(TOPICS.samples, 0, [record]);
      await waitFor(() => log.errors.length > 0 || storage.drained(TOPICS.samples), 'the record to be committed');
      if (log.errors.length > 0) throw new Error('the service failed', { cause: log.errors[0] });
      while (before + timesMs.length < outputs.length) timesMs.push(record.timestampMs);
    }
    onMetrics?.(await metrics.render());
    await service.stop();
    return timesMs;
  };
}

/** Runs only the partition's processor. Its outputs show before their commit, so many records can share one. */
export const throughProcessor: Driver = async (storage, records, settings) => {
  const log = new SimulatedLog(storage);
  const ended = new AbortController();
  const claim = log.claim(TOPICS.samples, 0, ended.signal);
  const instance = instanceContext(log, settings);
  const loop = new CommitLoop({
    ...instance,
    claim,
    beat: undefined,
    onCommit: (transaction) => processor.settle(transaction),
    onCommitted: (transaction) => {
      transaction.committed();
      if (storage.drained(TOPICS.samples)) ended.abort();
    },
    onLost: () => undefined,
  });
  const processor = await takeOver(claimContext(instance, claim, loop, settings));
  storage.append(TOPICS.samples, 0, records);
  const timesMs: number[] = [];
  await loop.run({
    process: async (record, transaction) => {
      const before = transaction.outputs.length;
      await processor.process(record, transaction);
      for (const { topic } of transaction.outputs.slice(before)) {
        if (topic === TOPICS.deduped) timesMs.push(record.timestampMs);
      }
    },
  });
  return timesMs;
};

function newMetrics(): Metrics {
  return createMetrics({ version: 'test', processMetrics: false });
}

const UNREAD_METRICS = newMetrics().instruments(DEDUP_METRICS);

function instanceContext(log: SimulatedLog, settings: DedupSettings): InstanceContext {
  return {
    reader: timedReader(log, [TOPICS.samples]),
    appender: log,
    topics: TOPICS,
    settings,
    instance: 'd1',
    metrics: UNREAD_METRICS,
    logger: NO_LOGGER,
    clock: new CountingClock(),
    now: () => T0,
  };
}

function claimContext(context: InstanceContext, claim: Claim, loop: CommitLoop, settings: DedupSettings): ClaimContext {
  const { instance, metrics, logger } = context;
  const configured = { settings, ...settingsDocument(settings), instance, readAtMs: T0, isReload: false };
  return {
    scope: 'samples',
    partition: claim.partition,
    position: claim.position,
    signal: loop.signal,
    loop,
    configured: () => configured,
    observer: new DedupObserver(metrics, logger, new ClusterLimit(context)),
    slots: new ClusterSlots(context, () => [], settings.elections.updateTimeoutMs),
    ...context,
  };
}
