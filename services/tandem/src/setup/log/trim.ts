// Kafka's brokers know no consumers, so they keep samples for long. Tandem deletes those that have been delivered.
import { encodeRegistry, readTargetRegistry } from '@tandem/admin/log/target-registry';
import { firstRecordFrom, lastRecordBefore, LogError } from '@tandem/log';
import type { Need, Needs } from '@tandem/log/embedded';
import type { KafkaLog } from '@tandem/log/kafka';

export type TrimmedLog = Pick<
  KafkaLog,
  | 'partitions'
  | 'bounds'
  | 'offsetAt'
  | 'read'
  | 'committed'
  | 'committedProgress'
  | 'readerships'
  | 'deleteBefore'
  | 'disks'
>;

export interface TrimOptions {
  readonly log: TrimmedLog;
  readonly prefix: string;
  /** The topics of the driver, with those of earlier layouts. One that does not exist is skipped. */
  readonly topics: readonly string[];
  readonly needs: Needs;
  readonly retentionMs: number;
  readonly nowMs: number;
  readonly signal: AbortSignal;
}

export interface TrimResult {
  /** The groups that have yet to read samples which are past the retention time, by the names that messages use. */
  readonly overdue: readonly string[];
  /** Whether they have lost some of those, because a broker is short of space. */
  readonly hasDropped: boolean;
  /** The brokers' reason for each topic whose records they do not let this client delete. */
  readonly refusals: ReadonlyMap<string, string>;
}

/** A partition that has records. */
interface Place {
  readonly topic: string;
  readonly partition: number;
  readonly start: number;
  readonly end: number;
  /** The records below this offset are past the retention time. */
  readonly expired: number;
}

interface Plan extends Place {
  /** No consumer needs the records below this offset, and they are past the retention time. */
  readonly unneeded: number;
  readonly overdue: readonly string[];
}

/** As on the embedded log, space is short once the topics take this share of what they could take. */
const SHORT_SHARE = 0.8;
/** Each pass then gives up this share of a backlog. Of six hours that is 18 minutes, which is more than arrives. */
const DROPPED_SHARE = 1 / 20;

/**
 * Deletes the records that are past the retention time and that nobody needs. While a broker is short of space, it also
 * deletes the oldest undelivered ones, but none that are younger than the retention time.
 *
 * @throws {LogError}
 */
export async function trimTopics(options: TrimOptions): Promise<TrimResult> {
  const { log } = options;
  const plans = await planAll(options);
  const overdue = [...new Set(plans.flatMap((plan) => plan.overdue))];
  const disks = overdue.length === 0 ? [] : await log.disks(plans);
  const isShort = disks.some(({ usedBytes, freeBytes }) => usedBytes > SHORT_SHARE * (usedBytes + freeBytes));
  const refusals = new Map<string, string>();
  for (const { topic, partition, end, expired, unneeded } of plans) {
    if (refusals.has(topic)) continue;
    const dropped = isShort ? Math.ceil(DROPPED_SHARE * (end - unneeded)) : 0;
    try {
      // This is also sent if it deletes nothing, so that a missing right shows before the topic has grown.
      await log.deleteBefore({ topic, partition, offset: Math.min(expired, unneeded + dropped) });
    } catch (error) {
      if (!(error instanceof LogError && error.reason === 'misconfigured')) throw error;
      refusals.set(topic, error.message);
    }
  }
  const hasDropped = isShort && plans.some((plan) => plan.overdue.length > 0 && !refusals.has(plan.topic));
  return { overdue, hasDropped, refusals };
}

async function planAll(options: TrimOptions): Promise<readonly Plan[]> {
  const places = (await Promise.all(options.topics.map((topic) => placesOf(topic, options)))).flat();
  const needOf = places.some(({ start, expired }) => start < expired) ? await currentNeeds(options) : undefined;
  const plans: Plan[] = [];
  for (const place of places) {
    const need = place.start < place.expired ? needOf?.(place.topic) : undefined;
    plans.push(
      need === undefined ? { ...place, unneeded: place.start, overdue: [] } : await planOf(place, need, options),
    );
  }
  return plans;
}

async function placesOf(topic: string, { log, retentionMs, nowMs }: TrimOptions): Promise<readonly Place[]> {
  const partitions = await log.partitions(topic).catch((error: unknown) => {
    if (error instanceof LogError && error.reason === 'unknown-topic') return 0;
    throw error;
  });
  const places: Place[] = [];
  for (let partition = 0; partition < partitions; partition++) {
    const { start, end } = await log.bounds(topic, partition);
    if (start === end) continue;
    const expired = Math.min(end, await log.offsetAt(topic, partition, nowMs - retentionMs));
    places.push({ topic, partition, start, end, expired });
  }
  return places;
}

async function currentNeeds({ log, prefix, needs }: TrimOptions): Promise<(topic: string) => Need | undefined> {
  const readerships = await log.readerships(prefix);
  const registry = encodeRegistry(await readTargetRegistry(log, prefix));
  return (topic) => {
    const known = readerships.filter((readership) => readership.topic === topic);
    return needs(topic, known, 0, () => registry);
  };
}

/**
 * At a start, a consumer reads the `keepMs` before its position again. That time counts from the brokers' timestamps, so
 * that neither a long stop nor a wrong clock on this machine takes those records.
 */
async function planOf(place: Place, { groups, keepMs, shownAs }: Need, { log, signal }: TrimOptions): Promise<Plan> {
  const { topic, partition, start, end, expired } = place;
  const source = { topic, partition, signal };
  let unneeded = expired;
  const overdue: string[] = [];
  for (const group of groups) {
    const from = Math.max(start, (await log.committed(group, topic, partition)) ?? 0);
    // A consumer whose position lies before the start counts a loss, even if only markers lay between.
    unneeded = Math.min(unneeded, from);
    // The last record may be followed by a transaction marker, which consumers never see.
    const unread = from < end ? await firstRecordFrom(log, source, { from, until: end }) : undefined;
    if (unread !== undefined && unread.offset < expired) overdue.push(shownAs?.get(group) ?? group);
    const reached = unread ?? (await lastRecordBefore(log, source, end, start));
    if (reached === undefined) continue;
    unneeded = Math.min(unneeded, await log.offsetAt(topic, partition, reached.timestampMs - keepMs));
  }
  return { ...place, unneeded: Math.max(start, unneeded), overdue };
}
