// Turns the usage of the embedded log into what an operator asks: how fast it grows, and how long it holds out.
import { FORWARDED, replayableFromMs, topicsOf } from '@tandem/admin/log/embedded';
import type { TopicId } from '@tandem/log';
import type { EmbeddedLog, LogUsage } from '@tandem/log/embedded';
import { counter, gauge, type Instruments, internalGauge, type Metrics, Note } from '@tandem/runtime/telemetry';

/** Dedup looks this far back for the history of a series, and so does the audit. */
export const HISTORY_MS = 20 * 60_000;

export const SPACE_METRICS = {
  size: gauge({ name: 'tandem_log_size_bytes', help: 'Size of the embedded log on its disk.' }),
  limit: gauge({
    name: 'tandem_log_limit_bytes',
    help: 'Size of the embedded log above which samples are refused. It follows the free space and storage.max_size.',
  }),
  appended: counter({
    name: 'tandem_log_appended_bytes_total',
    help: 'Bytes that all processes have appended to the embedded log.',
  }),
  undelivered: gauge({
    name: 'tandem_log_undelivered_bytes',
    help: 'Bytes of the embedded log that a consumer has yet to read.',
  }),
  outage: gauge({
    name: 'tandem_log_bridgeable_outage_seconds',
    help: 'Time until the embedded log is full if no store takes samples from now on, at the rate of the last five minutes. It is +Inf without samples. Retention can end the wait earlier.',
  }),
  history: gauge({
    name: 'tandem_log_history_room_seconds',
    help: 'Time of delivered samples for which the embedded log has room, at the rate of the last five minutes. Rules read their windows from them after a restart. It is +Inf without samples.',
  }),
  replayableFrom: gauge({
    name: 'tandem_log_replayable_from_timestamp_seconds',
    help: 'Time from which the embedded log has all deduplicated samples, for `tandem replay`. It is 0 if none were ever removed.',
  }),
  freedEarly: counter({
    name: 'tandem_log_freed_early_bytes_total',
    help: 'Bytes of delivered records that were freed before their retention time, for lack of space.',
  }),
  freedNeeded: counter({
    name: 'tandem_log_freed_needed_bytes_total',
    help: 'The part of the bytes freed early that were rejects, the ledger, past notifications and commands, or history for failovers, rules and the audit.',
  }),
  damage: gauge({
    name: 'tandem_log_damaged_ranges',
    help: 'Damaged ranges that have been found in the embedded log since the last `tandem log repair`.',
  }),
  waitsFor: internalGauge({
    name: 'tandem_log_waits_for',
    help: 'The consumers whose backlog fills the embedded log, while it is full.',
    labels: ['consumers'],
  }),
};

const RATE_WINDOW_MS = 5 * 60_000;
/** Samples come in bursts, once in each scrape interval. */
const SHORTEST_WINDOW_MS = 15_000;
/** A log that is short of space frees delivered records until it has about this share of its limit. */
const KEPT_SHARE = 0.75;
/** The topics that give way when space is short. */
const FREEABLE: readonly TopicId[] = [...FORWARDED, 'samples', 'heartbeats', 'partials', 'tallies'];

function total(topics: LogUsage['topics'], field: 'bytes' | 'appendedBytes' | 'undeliveredBytes'): number {
  return topics.reduce((sum, topic) => sum + topic[field], 0);
}

/**
 * Names the consumers of the largest backlog, as in `forward to mimir`. It is empty if backlogs take little room, or if
 * the disk has none for a commit, because bringing a consumer back would not help then.
 */
export function awaitedConsumers(usage: LogUsage, prefix: string): string {
  const { topics, bytes, isDiskExhausted } = usage;
  if (isDiskExhausted === true || total(topics, 'undeliveredBytes') < bytes / 4) return '';
  return laggingConsumers(usage, prefix).join(', ');
}

/** Names the consumers of the largest backlog, however small that is. */
export function laggingConsumers({ topics }: LogUsage, prefix: string): readonly string[] {
  const [largest] = topics.toSorted((a, b) => b.undeliveredBytes - a.undeliveredBytes);
  return largest?.waitsFor.map((group) => consumerName(group, prefix)).sort() ?? [];
}

/** Says in words whose group this is, as in `forward to mimir`. */
export function consumerName(group: string, prefix: string): string {
  return group
    .slice(prefix.length)
    .replace(/^forward\./u, 'forward to ')
    .replace(/^forward-replay\.(.*)\.\w+$/u, 'a replay to $1');
}

/**
 * Returns how much of its room a backlog takes. Space is short at about 1.
 *
 * @param group whose backlog it is. Without it, all that is undelivered counts.
 */
export function backlogShare(usage: LogUsage, prefix: string, group?: string): number {
  const { topics, limitBytes, shortAboveBytes = limitBytes } = usage;
  const bytes =
    group === undefined
      ? total(topics, 'undeliveredBytes')
      : topics.reduce((sum, { backlogs }) => sum + (backlogs?.get(group) ?? 0), 0);
  // If state or other files leave no room, the few records of a consumer that keeps up are not what fills the log.
  return bytes / Math.max(shortAboveBytes - stateBytes(usage, prefix), usage.bytes / 8, 1);
}

/** Long windows may take half of the log, and more as long as a quarter of it stays free for samples. */
export class WindowsRoom {
  readonly #prefix: string;
  /** Their size when they last fitted, or at the start. */
  #fittedBytes: number | undefined;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  isExceeded(usage: LogUsage): boolean {
    const { limitBytes, soleLimitBytes = limitBytes } = usage;
    const bytes = total(topicsOf(usage, this.#prefix, ['windows']), 'bytes');
    const otherBytes = stateBytes(usage, this.#prefix) - bytes;
    const roomIn = (limit: number): number => Math.max(limit / 2, 0.75 * limit - otherBytes);
    if (bytes <= roomIn(limitBytes) || this.#fittedBytes === undefined) this.#fittedBytes = bytes;
    // Other files may fill the disk only for a while, so they stop the windows' growth but take nothing from them.
    return bytes > Math.min(this.#fittedBytes, roomIn(soleLimitBytes));
  }
}

/** Returns the size of what is not freed when the consumers catch up. */
function stateBytes(usage: LogUsage, prefix: string): number {
  return total(usage.topics, 'bytes') - total(topicsOf(usage, prefix, FREEABLE), 'bytes');
}

/** Publishes the usage of the embedded log as metrics. */
export class SpaceMeter {
  readonly #metrics: Instruments<typeof SPACE_METRICS>;
  readonly #waitsFor: Note<'consumers'>;
  readonly #log: Pick<EmbeddedLog, 'usage' | 'damage'>;
  readonly #prefix: string;
  readonly #now: () => number;
  /** The bytes appended to the forwarded topics, oldest first, and at most one reading a second. */
  #readings: { readonly atMs: number; readonly bytes: number }[];

  /** @param now a clock that never goes back, in ms */
  constructor(log: Pick<EmbeddedLog, 'usage' | 'damage'>, prefix: string, metrics: Metrics, now: () => number) {
    this.#metrics = metrics.instruments(SPACE_METRICS);
    this.#waitsFor = new Note(this.#metrics.waitsFor);
    this.#log = log;
    this.#prefix = prefix;
    this.#now = now;
    this.#readings = [{ atMs: now(), bytes: 0 }];
  }

  publish(): void {
    const usage = this.#log.usage();
    const metrics = this.#metrics;
    metrics.size.set(usage.bytes);
    metrics.limit.set(usage.limitBytes);
    metrics.undelivered.set(total(usage.topics, 'undeliveredBytes'));
    const perSecond = this.#forwardedPerSecond(usage);
    metrics.outage.set(this.#outageSeconds(usage, perSecond));
    metrics.history.set(this.#historySeconds(usage, perSecond));
    metrics.replayableFrom.set((replayableFromMs(usage, this.#prefix) ?? 0) / 1000);
    metrics.damage.set(this.#log.damage().length);
    for (const [one, bytes] of [
      [metrics.appended, total(usage.topics, 'appendedBytes')],
      [metrics.freedEarly, usage.freedEarlyBytes],
      [metrics.freedNeeded, usage.freedNeededBytes],
    ] as const) {
      one.reset();
      one.inc(bytes);
    }
    const consumers = usage.isFull ? awaitedConsumers(usage, this.#prefix) : '';
    if (consumers === '') this.#waitsFor.clear();
    else this.#waitsFor.set({ consumers });
  }

  #forwardedPerSecond(usage: LogUsage): number {
    const atMs = this.#now();
    const bytes = total(topicsOf(usage, this.#prefix, FORWARDED), 'appendedBytes');
    const start = this.#readings.findLastIndex((reading) => reading.atMs <= atMs - RATE_WINDOW_MS);
    this.#readings = this.#readings.slice(Math.max(0, start));
    if (atMs - (this.#readings.at(-1)?.atMs ?? 0) >= 1000) this.#readings.push({ atMs, bytes });
    const [first = { atMs, bytes }] = this.#readings;
    return ((bytes - first.bytes) * 1000) / Math.max(SHORTEST_WINDOW_MS, atMs - first.atMs);
  }

  /** The replicas' own samples share the room, but only for as long as dedup looks back. */
  #historySeconds(usage: LogUsage, perSecond: number): number {
    if (perSecond <= 0) return Infinity;
    const appendedTo = (ids: readonly TopicId[]): number => total(topicsOf(usage, this.#prefix, ids), 'appendedBytes');
    const ofReplicas = (perSecond * appendedTo(['samples'])) / appendedTo(FORWARDED);
    const roomBytes = Math.max(0, KEPT_SHARE * usage.limitBytes - stateBytes(usage, this.#prefix));
    return Math.max(roomBytes / (perSecond + ofReplicas), (roomBytes - (ofReplicas * HISTORY_MS) / 1000) / perSecond);
  }

  #outageSeconds(usage: LogUsage, perSecond: number): number {
    if (usage.isFull) return 0;
    const heldBytes = stateBytes(usage, this.#prefix) + total(usage.topics, 'undeliveredBytes');
    const roomBytes = Math.max(0, usage.limitBytes - heldBytes);
    return perSecond > 0 ? roomBytes / perSecond : Infinity;
  }
}
