import { isDeepStrictEqual } from 'node:util';

import {
  type InheritanceFilter,
  type Log,
  type LogLayout,
  RepartitionedLog,
  type RepartitionedLogOptions,
  type WriteObserver,
} from '@tandem/log';
import { isUnpairedKey, partitionOfBody, withoutWatermark } from '@tandem/records';
import type { Component, Supervisor } from '@tandem/runtime/lifecycle';
import type { Logger } from '@tandem/runtime/telemetry';

import type { LogKeys, SpreadEntry } from '../config.ts';

/** Wraps a driver so that its topics are mapped through the active layout. */
export function withActiveLayout(
  log: Log,
  { stream }: Pick<LogKeys, 'stream'>,
  onLayout: (layout: LogLayout) => void = () => undefined,
  observer?: WriteObserver,
): RepartitionedLog {
  return new RepartitionedLog({
    log,
    prefix: stream.kafka.topic_prefix,
    hasOtherAdmins: stream.driver === 'kafka',
    past: PAST,
    firstSpread: stream.spread,
    onLayout,
    observer,
  });
}

/** Wraps a driver so that its topics are mapped through a layout that the log does not store yet. */
export function withLayout(log: Log, { stream }: Pick<LogKeys, 'stream'>, layout: LogLayout): RepartitionedLog {
  return new RepartitionedLog({
    log,
    prefix: stream.kafka.topic_prefix,
    past: PAST,
    layout,
  });
}

/** Readers of heartbeats filter by cluster themselves. */
const inheritAll: InheritanceFilter = (record) => record;

/**
 * Keeps the `deduped` records whose key maps to this partition. Keyless records, such as watermarks, belong to every
 * partition. The progress of a rollup source is dropped, because its parts restart after the last recorded result.
 */
const inheritByKey: InheritanceFilter = (record, _from, { partition, partitions }) => {
  if (record.key !== null && partitionOfBody(record.key, partitions) !== partition) return undefined;
  return { ...record, headers: withoutWatermark(record.headers) };
};

/** Readers filter the records of pairs themselves. Dedup would take another partition's unpaired samples as waiting. */
const inheritSamples: InheritanceFilter = (record, _from, { partition, partitions }) => {
  const { key } = record;
  return key !== null && isUnpairedKey(key) && partitionOfBody(key, partitions) !== partition ? undefined : record;
};

const PAST: RepartitionedLogOptions['past'] = {
  samples: inheritSamples,
  heartbeats: inheritAll,
  deduped: inheritByKey,
  // Readers of these topics read all partitions.
  elections: 'first',
  commands: 'first',
  ledger: 'first',
  tallies: 'first',
  rejects: 'first',
  rollups: 'first',
  // The contents of these topics are rewritten in the new layout.
  clusters: 'none',
  partials: 'none',
};

/** Calls `onChange` once when `tandem topics grow` or `renew` activates another layout. */
export function layoutWatch(
  log: Pick<RepartitionedLog, 'waitUntilOutdated'>,
  onChange: () => void,
  supervisor: Supervisor,
): Component {
  const stopping = new AbortController();
  const { signal } = stopping;
  const task = { name: 'layout', problem: 'cannot watch the log for layout changes', signal, isVital: true };
  const watch = async (): Promise<void> => {
    if (await log.waitUntilOutdated(signal)) onChange();
  };
  return {
    name: 'layout',
    start: () => void supervisor.run(task, watch),
    stop: () => stopping.abort(),
  };
}

interface FollowingConfig<Config> {
  /** Services read `stream.spread` only after connecting to the log, by which time it has been updated. */
  readonly config: Config;
  readonly onLayout: (layout: LogLayout) => void;
  /** Gives a reloaded configuration the list in force, unless its own has changed since the start. */
  readonly reloaded: (config: Config) => Config;
}

/** Replaces `stream.spread` with the list stored in the log, so that all instances agree. */
export function followSpread<Config extends LogKeys>(configured: Config, logger: Logger): FollowingConfig<Config> {
  const spread: SpreadEntry[] = [...configured.stream.spread];
  return {
    config: { ...configured, stream: { ...configured.stream, spread } },
    reloaded: (config) =>
      isDeepStrictEqual(config.stream.spread, configured.stream.spread)
        ? { ...config, stream: { ...config.stream, spread } }
        : config,
    onLayout: ({ spread: active }) => {
      spread.splice(0, spread.length, ...active);
      if (isDeepStrictEqual(active, configured.stream.spread)) return;
      const message =
        'stream.spread differs from the active list in the log, which takes precedence; run "tandem topics renew" to apply it';
      logger.warn({ in_force: JSON.stringify(active) }, message);
    },
  };
}
