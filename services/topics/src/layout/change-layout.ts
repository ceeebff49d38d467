import {
  type Claim,
  LayoutMap,
  layoutRecord,
  LogError,
  type LogLayout,
  type PastLayout,
  REPARTITIONED_TOPICS,
  type SpreadClusterLayout,
  startOf,
  topicName,
  validateGrowth,
} from '@tandem/log';

import { snapshotEndOffsets } from '../lag/consumer-lag.ts';
import { keysOf, movedClusters } from './carry-shards.ts';
import { carryUnpaired, movedUnpairedKeys } from './carry-unpaired.ts';
import { waitUntilDrained } from './drain.ts';
import { isLayoutLost, withLayoutLock } from './layout-lock.ts';
import {
  currentLayout,
  type LayoutOptions,
  physicalTopics,
  retryWhileUnavailable,
  sealSamples,
  viewOf,
} from './layout.ts';
import { pauseIngestion } from './pause.ts';
import { populateLayout } from './populate-layout.ts';
import { keyText } from './read-keys.ts';

interface GrowOptions extends LayoutOptions {
  /** The new partition count. The default is the current count. */
  readonly partitions?: number;
  /** The list of spread clusters to activate. The default is the active list. */
  readonly spread?: readonly SpreadClusterLayout[];
  /** Looks at the key of every recent series without a replica, and moves those that ingest would give another. */
  readonly checksAllUnpaired?: boolean;
}

/** Leaves room for overhead within the 1 MiB record limit. */
const MAX_LAYOUT_BYTES = 1_000_000;

/**
 * Changes the partition count or the spread clusters while the services keep running. It seals `samples`, drains the
 * pipeline, copies the cluster state and activates the new layout with a single record. Any earlier failure keeps the
 * old layout and resumes ingestion. Concurrent changes wait for each other.
 *
 * @returns the new layout, or undefined if there was nothing to change
 * @throws {RangeError} if the partition count is invalid
 * @throws {LogError}
 */
export async function growPartitions(options: GrowOptions): Promise<LogLayout | undefined> {
  const { report, signal } = options;
  const change = new LayoutChange(options);
  for (;;) {
    try {
      return await withLayoutLock(options, (claim, lockSignal) => change.apply(claim, lockSignal));
    } catch (error) {
      if (isLayoutLost(error) && !signal.aborted) {
        report('the log was unavailable, retrying');
        continue;
      }
      const active = change.hasSealed ? await resumeIngestion(options, change) : undefined;
      if (active !== undefined) return active;
      throw signal.aborted ? signal.reason : error;
    }
  }
}

/** Keeps the state of one layout change across retries. */
class LayoutChange {
  readonly #options: GrowOptions;
  #hasSealed = false;
  /** The layout whose commit was attempted. It may or may not be active. */
  #written: LogLayout | undefined;

  constructor(options: GrowOptions) {
    this.#options = options;
  }

  /** Whether `samples` may have to be unsealed. */
  get hasSealed(): boolean {
    return this.#hasSealed;
  }

  async apply(claim: Claim, signal: AbortSignal): Promise<LogLayout | undefined> {
    const options = { ...this.#options, signal };
    const { log, config } = options;
    const done = await this.active(signal);
    if (done !== undefined) return done;
    const current = await retryWhileUnavailable(signal, () => currentLayout(log, config));
    const { partitions = current.partitions, spread } = options;
    const problem = validateGrowth(current, partitions);
    if (problem !== undefined) throw new RangeError(`cannot have ${partitions} partitions: ${problem}`);
    if (partitions === current.partitions && spread === undefined) return undefined;
    this.#hasSealed = true;
    await pauseIngestion(options);
    const layout = await drainedLayout({ ...options, partitions }, current);
    const record = layoutRecord(topicName(config.stream.kafka.topic_prefix, 'layout'), layout);
    if ((record.value?.length ?? 0) > MAX_LAYOUT_BYTES) {
      throw new RangeError(
        `cannot have ${partitions} partitions: the end offsets of earlier layouts do not fit into one record`,
      );
    }
    this.#written = layout;
    // The commit succeeds only under the claim, so no other command can have sealed or unsealed the topic.
    await claim.commit(claim.position, [record]);
    return layout;
  }

  /** Returns the written layout if it took effect. A commit can succeed even though its response was lost. */
  async active(signal: AbortSignal): Promise<LogLayout | undefined> {
    const { log, config } = this.#options;
    const written = this.#written;
    if (written === undefined) return undefined;
    const { version, past } = await retryWhileUnavailable(signal, () => currentLayout(log, config));
    return [version, ...past.map((layout) => layout.version)].includes(written.version) ? written : undefined;
  }
}

/** Resumes ingestion, retrying through outages. Returns the new layout if it turns out to be active. */
async function resumeIngestion(options: GrowOptions, change: LayoutChange): Promise<LogLayout | undefined> {
  const { report, abandoned: signal = new AbortController().signal } = options;
  report('resuming ingestion; if this is interrupted, run "tandem topics open"');
  try {
    const active = await withLayoutLock({ ...options, signal }, async (_, lockSignal) => {
      const done = await change.active(lockSignal);
      if (done === undefined) await retryWhileUnavailable(lockSignal, () => sealSamples(options, false));
      return done;
    });
    if (active === undefined) report('ingestion has resumed; nothing was changed');
    return active;
  } catch (cause) {
    if (isLayoutLost(cause) && !signal.aborted) return resumeIngestion(options, change);
    throw new LogError(
      'unavailable',
      'ingestion stays paused until ingest resumes it, or you run "tandem topics open"',
      { cause },
    );
  }
}

/** Drains the pipeline, then creates and populates the topics of the next layout. `samples` must be sealed. */
export async function drainedLayout(
  options: GrowOptions & { readonly partitions: number },
  current: LogLayout,
): Promise<LogLayout> {
  const { log, config, partitions, report, signal } = options;
  const prefix = config.stream.kafka.topic_prefix;
  const view = viewOf(options);
  for (;;) {
    const ends = await waitUntilDrained(options);
    const next = await retryWhileUnavailable(signal, async () => {
      const spread = options.spread ?? current.spread;
      const moved = await movedClusters(view, prefix, current.spread, spread);
      const mayMove = options.spread !== undefined;
      const unpaired = mayMove ? await movedUnpairedKeys({ ...options, from: view, spread }) : [];
      const past: PastLayout = {
        version: current.version,
        partitions: current.partitions,
        ends: await physicalEnds(options, current),
        moved: [...moved.flatMap((move) => keysOf(move, move.before)), ...unpaired].map(keyText),
      };
      const version = await unusedVersion(options, current);
      const layout: LogLayout = {
        ...current,
        version,
        partitions,
        past: [...current.past, past],
        spread,
      };
      await log.createTopics(physicalTopics(config, layout));
      return { layout, spread, moved, unpaired };
    });
    if (next.unpaired.length > 0) report('moving the recent samples of senders without a replica label');
    await retryWhileUnavailable(signal, () =>
      carryUnpaired(next.unpaired, next.layout, { ...options, from: view, spread: next.spread }),
    );
    await populateLayout({ ...options, from: view, next: next.layout, moved: next.moved });
    signal.throwIfAborted();
    // An operator may have unsealed the topic by other means.
    await retryWhileUnavailable(signal, () => sealSamples(options, true));
    if ((await retryWhileUnavailable(signal, () => snapshotEndOffsets(view, prefix))) === ends) return next.layout;
    report('new records were written in the meantime, retrying');
  }
}

async function physicalEnds({ log, config }: GrowOptions, layout: LogLayout): Promise<PastLayout['ends']> {
  const map = new LayoutMap(layout, config.stream.kafka.topic_prefix);
  const ends = await Promise.all(
    REPARTITIONED_TOPICS.map(async (id) => {
      const name = topicName(config.stream.kafka.topic_prefix, id);
      const partitions = Array.from({ length: map.partitionsOf(name) }, (_, partition) => partition);
      const bounds = partitions.map((partition) => log.bounds(map.nameOf(name), partition));
      const own = (await Promise.all(bounds)).map(({ end }, at) => startOf(layout, id, layout.version, at) + end);
      return [id, own] as const;
    }),
  );
  return Object.fromEntries(ends);
}

/** Skips versions whose topics were left behind by an earlier attempt. */
async function unusedVersion({ log, config }: GrowOptions, current: LogLayout): Promise<number> {
  for (let version = current.version + 1; ; version++) {
    const topics = physicalTopics(config, { ...current, version });
    const mismatches = await log.checkTopics(topics);
    if (mismatches.filter(({ actual }) => actual === 'missing').length === topics.length) return version;
  }
}

/** Resumes ingestion once no other command holds the layout lock. */
export async function openSamples(options: LayoutOptions): Promise<void> {
  const open = (): Promise<void> => retryWhileUnavailable(options.signal, () => sealSamples(options, false));
  try {
    await withLayoutLock(options, open);
  } catch (error) {
    // Without a `layout` topic, no command can hold the lock.
    if (!(error instanceof LogError && error.reason === 'unknown-topic')) throw error;
    await open();
  }
}
