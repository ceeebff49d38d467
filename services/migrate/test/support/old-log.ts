import { dedupSection } from '@tandem/dedup/config';
import {
  type LogLayout,
  type LogRecord,
  readToBarrier,
  type RepartitionedLog,
  type TopicId,
  topicSettings,
} from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { rollupSection } from '@tandem/rollup/config';
import { section } from '@tandem/runtime/config';
import { withLayout } from '@tandem/topics/setup';

import { contextOf } from '../../src/step/context.ts';
import { runSteps } from '../../src/step/run-steps.ts';
import type { MigrationConfig, MigrationContext, MigrationStep } from '../../src/step/step.ts';

export const PREFIX = 'tandem.';

/** The defaults, with two partitions and without targets. */
export const CONFIG: MigrationConfig = {
  ...section({ dedup: dedupSection, rollup: rollupSection }).parse({}),
  storage: { path: 'data' },
  stream: {
    driver: 'embedded',
    partitions: 2,
    spread: [],
    samples_retention_time: 6 * 3_600_000,
    kafka: { topic_prefix: PREFIX, request_timeout: 10_000 },
  },
  ingest: { max_decoded_size: 64 * 1_048_576 },
  forward: { targets: [] },
};

export interface OldLog extends MigrationContext {
  readonly storage: MemoryLogStorage;
  /** The lines of progress so far. */
  readonly reports: readonly string[];
  /** Runs a step, and returns the log as services see it after the migration. */
  migrate(step: MigrationStep): Promise<RepartitionedLog>;
  /** Returns all records of a partition, including the superseded ones. */
  records(id: TopicId, partition?: number): Promise<readonly LogRecord[]>;
}

/** Creates an empty log in memory with all topics. A test writes an old form to its `log`, and then migrates it. */
export async function oldLog(keys: Partial<MigrationConfig> = {}, now?: () => number): Promise<OldLog> {
  const config = { ...CONFIG, ...keys };
  const { partitions, spread } = config.stream;
  const storage = new MemoryLogStorage(now);
  const driver = new MemoryLog(storage);
  const topics = topicSettings({ prefix: PREFIX, partitions, hasRuleSets: true });
  // `MemoryLog` compacts at once, but a real log keeps superseded records for hours.
  await driver.createTopics(topics.map((topic) => ({ ...topic, policy: 'delete' })));
  const layout: LogLayout = { version: 0, partitions, past: [], spread, fixedPartitions: {} };
  const reports: string[] = [];
  const { signal } = new AbortController();
  const context = contextOf({ driver, config, signal, report: (text) => reports.push(text) }, layout);
  return {
    ...context,
    storage,
    reports,
    migrate: async (step) => withLayout(driver, config, await runSteps(context, [step])),
    async records(id, partition = 0) {
      const records: LogRecord[] = [];
      await readToBarrier(context.log, { topic: context.topic(id), partition, signal }, 0, (record) =>
        records.push(record),
      );
      return records;
    },
  };
}
