import {
  LAID_OUT_TOPICS,
  laidOutNames,
  LayoutMap,
  layoutRecord,
  LogError,
  topicName,
  whyNotGrow,
  type Claim,
  type LogLayout,
  type PastLayout,
  type SpreadInLayout,
} from '@tandem/log';

import { laidOut } from '../compose/laid-out.ts';
import { keysOf, movedClusters, spreadAsIs } from './carry-shards.ts';
import { currentLayout, settingsOf } from './current-layout.ts';
import { drained, type DrainOptions } from './drain.ts';
import { fillLayout, textOf } from './fill-layout.ts';
import { holdingLayout, isLayoutLost } from './hold-layout.ts';
import { endsOfWork } from './open-work.ts';
import { outlasting } from './outlasting.ts';
import { sealSamples } from './seal-samples.ts';

/** What the layout is changed with. */
export interface GrowOptions extends DrainOptions {
  /** How many there are to be; absent: as many as there are. */
  readonly partitions?: number;
  /** The list of spread clusters that is to be in force; absent: the one that is. */
  readonly spread?: readonly SpreadInLayout[];
}

/** A record takes 1 MiB, with what is around it. */
const MAX_LAYOUT_BYTES = 1_000_000;

/**
 * Gives the topics more partitions while everything runs, or clusters other shards: closes `samples`, waits until all of it has come out,
 * writes down what is known of clusters where it belongs from now on, and puts the new layout in force with one record. Whatever ends it
 * before that leaves the old one, and takes from senders again. One at a time: another one waits.
 *
 * @returns the new layout; `undefined`: there are as many partitions already
 * @throws {RangeError} for a number that the partitions cannot become
 * @throws {LogError}
 */
export async function growPartitions(options: GrowOptions): Promise<LogLayout | undefined> {
  const { tell, signal } = options;
  const change = new LayoutChange(options);
  for (;;) {
    try {
      return await holdingLayout(options, (claim, held) => change.make(claim, held));
    } catch (error) {
      if (isLayoutLost(error) && !signal.aborted) {
        tell('the log was away: once more');
        continue;
      }
      const inForce = change.hasSealed ? await takeAgain(options, change) : undefined;
      if (inForce !== undefined) return inForce;
      throw signal.aborted ? signal.reason : error;
    }
  }
}

/** One change, however often it has to be begun. */
class LayoutChange {
  readonly #options: GrowOptions;
  #hasSealed = false;
  /** Written, and perhaps in force. */
  #written: LogLayout | undefined;

  constructor(options: GrowOptions) {
    this.#options = options;
  }

  /** Whether senders may have to be taken from again. */
  get hasSealed(): boolean {
    return this.#hasSealed;
  }

  async make(claim: Claim, signal: AbortSignal): Promise<LogLayout | undefined> {
    const options = { ...this.#options, signal };
    const { log, config, tell } = options;
    const done = await this.inForce(signal);
    if (done !== undefined) return done;
    const before = await outlasting(signal, () => currentLayout(log, config));
    const { partitions = before.partitions, spread } = options;
    const problem = whyNotGrow(before, partitions);
    if (problem !== undefined) throw new RangeError(`cannot have ${partitions} partitions: ${problem}`);
    if (partitions === before.partitions && spread === undefined) return undefined;
    this.#hasSealed = true;
    await outlasting(signal, () => sealSamples(options, true));
    tell('nothing is taken from senders: they keep what they have');
    const layout = await drainedLayout({ ...options, partitions }, before);
    const record = layoutRecord(topicName(config.stream.kafka.topic_prefix, 'layout'), layout);
    if ((record.value?.length ?? 0) > MAX_LAYOUT_BYTES) {
      throw new RangeError(
        `cannot have ${partitions} partitions: where the ones before end does not fit into a record`,
      );
    }
    this.#written = layout;
    // Nobody else has opened or closed anything as long as this can be committed.
    await claim.commit(claim.position, [record]);
    return layout;
  }

  /** The layout that was written, where it is in force: a commit may have failed only in its answer. */
  async inForce(signal: AbortSignal): Promise<LogLayout | undefined> {
    const { log, config } = this.#options;
    const written = this.#written;
    if (written === undefined) return undefined;
    const { version, past } = await outlasting(signal, () => currentLayout(log, config));
    return [version, ...past.map((one) => one.version)].includes(written.version) ? written : undefined;
  }
}

/** Takes from senders again, and does not give up while the log is away. @returns the new layout, if it is in force after all */
async function takeAgain(options: GrowOptions, change: LayoutChange): Promise<LogLayout | undefined> {
  const { tell, abandoned: signal = new AbortController().signal } = options;
  tell('senders are to be taken from again; should that be cut off, "tandem topics open" does it');
  try {
    const inForce = await holdingLayout({ ...options, signal }, async (_, held) => {
      const done = await change.inForce(held);
      if (done === undefined) await outlasting(held, () => sealSamples(options, false));
      return done;
    });
    if (inForce === undefined) tell('they are; nothing was changed');
    return inForce;
  } catch (cause) {
    if (isLayoutLost(cause) && !signal.aborted) return takeAgain(options, change);
    throw new LogError('unavailable', 'senders wait until "tandem topics open" has them taken from', { cause });
  }
}

/** Makes everything that the next layout needs, at a moment at which nothing is under way. */
async function drainedLayout(
  options: GrowOptions & { readonly partitions: number },
  before: LogLayout,
): Promise<LogLayout> {
  const { log, config, partitions, tell, signal } = options;
  const prefix = config.stream.kafka.topic_prefix;
  const view = laidOut(log, config);
  for (;;) {
    const ends = await drained(options);
    const next = await outlasting(signal, async () => {
      const spread = options.spread ?? before.spread ?? (await spreadAsIs(view, config));
      const moved = await movedClusters(view, prefix, spread);
      const past: PastLayout = {
        version: before.version,
        partitions: before.partitions,
        ends: await physicalEnds(options, before),
        moved: moved.flatMap((cluster) => keysOf(cluster, cluster.before).map(textOf)),
      };
      const version = await unusedVersion(options, before.version + 1);
      const layout: LogLayout = { version, partitions, past: [...before.past, past], spread };
      await log.createTopics(settingsOf(config, layout));
      return { layout, moved };
    });
    await fillLayout({ ...options, from: view, next: next.layout, moved: next.moved });
    signal.throwIfAborted();
    // Somebody may have opened them by other means.
    await outlasting(signal, () => sealSamples(options, true));
    if ((await outlasting(signal, () => endsOfWork(view, prefix))) === ends) return next.layout;
    tell('something was written meanwhile: once more');
  }
}

/** Where the topics end in the driver. */
async function physicalEnds({ log, config }: GrowOptions, layout: LogLayout): Promise<PastLayout['ends']> {
  const map = new LayoutMap(layout, laidOutNames(config.stream.kafka.topic_prefix));
  const ends = await Promise.all(
    LAID_OUT_TOPICS.map(async (id) => {
      const name = topicName(config.stream.kafka.topic_prefix, id);
      const partitions = Array.from({ length: map.partitionsOf(name) }, (_, partition) => partition);
      const bounds = partitions.map((partition) => log.bounds(map.nameOf(name), partition));
      return [id, (await Promise.all(bounds)).map(({ end }) => end)] as const;
    }),
  );
  return Object.fromEntries(ends);
}

/** What an earlier try has left behind is not used again. */
async function unusedVersion({ log, config }: GrowOptions, from: number): Promise<number> {
  for (let version = from; ; version++) {
    const topics = settingsOf(config, { version, partitions: 1, past: [] });
    const mismatches = await log.checkTopics(topics);
    if (mismatches.filter(({ actual }) => actual === 'missing').length === topics.length) return version;
  }
}
