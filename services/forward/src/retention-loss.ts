import type { LostRange, RecordReader } from '@tandem/log';
import { readHeader } from '@tandem/records';
import { type LogFields, Note } from '@tandem/runtime/telemetry';

import { BacklogCensus, NO_SAMPLES, type SampleCount, sum } from './backlog-census.ts';
import type { Reporting } from './metrics.ts';
import { type PartsOf, tenantOf } from './routing/parts.ts';

/** The tenants of one lane of a partition. */
export type TenantScope = { readonly only: string } | { readonly except: readonly string[] };

/** The offsets of a partition that forward has not read yet. */
export interface Unread {
  readonly topic: string;
  readonly partition: number;
  /** The records before this offset are in memory. */
  readonly unreadFrom: number;
  readonly until: number;
  /** By default all. */
  readonly tenants?: TenantScope | undefined;
}

interface RetentionLossOptions extends Reporting {
  /** Whether the target gets a tenant's samples. */
  readonly isWanted: (tenant: string) => boolean;
  /** It is set if labels name the tenants that lanes go by. */
  readonly partsOf?: PartsOf | undefined;
  readonly log: Pick<RecordReader, 'read' | 'bounds'>;
}

/** One look at a partition reads no more than this, so that a long backlog is counted bit by bit. */
const MAX_SURVEY_BYTES = 64 * 1_048_576;
const MAX_SURVEY_RECORDS = 50_000;
/** Gaps that follow each other within this time are one loss, which is reported for as long. */
const LOSS_LASTS_MS = 300_000;

/**
 * Counts the samples that retention takes from one target. The count is exact if their records were seen in time, and
 * otherwise estimated from the records that are left.
 */
export class RetentionLoss {
  readonly #options: RetentionLossOptions;
  readonly #note: Note<'target' | 'accuracy' | 'oldest' | 'newest'>;
  #censuses = new Map<string, BacklogCensus>();
  /** What is gone from backlogs that still wait, if anything is. */
  #ahead: SampleCount | undefined;
  /** The gaps that forwarding has passed lately. */
  #passed = NO_SAMPLES;
  #passedAtMs = -Infinity;

  constructor(options: RetentionLossOptions) {
    const { target, metrics } = options;
    this.#options = options;
    this.#note = new Note(metrics.retentionLoss);
    // The counters have to exist at 0 for increase() to see the first loss.
    metrics.lostToRetention.inc({ target }, 0);
    for (const accuracy of ['exact', 'estimate']) metrics.lostSamples.inc({ target, accuracy }, 0);
  }

  /**
   * Looks at the backlogs, and counts their records if they are `atRisk`. Never rejects.
   *
   * @returns log fields that describe the loss so far, if retention has removed records that are still unread
   */
  async check(backlogs: readonly Unread[], atRisk: boolean, signal: AbortSignal): Promise<LogFields | undefined> {
    const watched = backlogs.map((backlog) => ({ backlog, census: this.#censusOf(backlog) }));
    this.#censuses = new Map(watched.map(({ backlog, census }) => [keyOf(backlog), census]));
    const passedBefore = this.#passed;
    try {
      const looks = await Promise.all(
        watched.map(({ backlog, census }) => this.#look(backlog, census, atRisk, signal)),
      );
      const gone = looks.filter((count) => count !== undefined);
      // A gap that forwarding has passed meanwhile would be counted twice.
      if (this.#passed === passedBefore) this.#ahead = gone.length === 0 ? undefined : gone.reduce(sum);
    } catch {
      // The forwarder reports an unavailable log.
    }
    if (signal.aborted) return undefined;
    if (this.#ahead === undefined && this.#options.now() - this.#passedAtMs > LOSS_LASTS_MS) this.#passed = NO_SAMPLES;
    this.#publish();
    return this.#ahead && fieldsOf(sum(this.#passed, this.#ahead));
  }

  /** Counts a gap that forwarding has reached. Never rejects. */
  async reached({ tenants, ...lost }: LostRange & Pick<Unread, 'tenants'>, signal: AbortSignal): Promise<void> {
    const { target, metrics, logger, now } = this.#options;
    metrics.lostToRetention.inc({ target }, lost.to - lost.from);
    const gap = { ...lost, tenants };
    const count = this.#censusOf(gap).count(lost.from, lost.to) ?? (await this.#estimate(gap, signal));
    const parked = tenants !== undefined && 'only' in tenants ? { tenant: tenants.only } : {};
    logger.error(
      { target, ...lost, ...parked, ...(count && fieldsOf(count)) },
      'retention or damage removed records before they were read',
    );
    if (count === undefined) return;
    metrics.lostSamples.inc({ target, accuracy: accuracyOf(count) }, count.samples);
    // The next check finds the gaps that other partitions still have ahead.
    this.#passed = sum(this.#passed, count);
    this.#passedAtMs = now();
    this.#ahead = undefined;
    if (!signal.aborted) this.#publish();
  }

  /** Withdraws the report of the loss, when the target stops. */
  close(): void {
    this.#note.clear();
  }

  #censusOf(where: Pick<Unread, 'topic' | 'partition' | 'tenants'>): BacklogCensus {
    return this.#censuses.get(keyOf(where)) ?? this.#newCensus(where.tenants);
  }

  #newCensus(scope: TenantScope | undefined): BacklogCensus {
    const { isWanted, partsOf } = this.#options;
    if (scope === undefined) return new BacklogCensus(isWanted);
    const isInScope = (tenant: string): boolean =>
      'only' in scope ? tenant === scope.only : !scope.except.includes(tenant);
    if (partsOf === undefined) return new BacklogCensus((tenant) => isInScope(tenant) && isWanted(tenant));
    return new BacklogCensus(isWanted, (record) => {
      const parts = partsOf(record, ({ headers }) => isInScope(tenantOf(headers) ?? ''));
      return parts.reduce((total, { headers }) => total + (readHeader(headers, 'samples') ?? 0), 0);
    });
  }

  async #look(
    unread: Unread,
    census: BacklogCensus,
    atRisk: boolean,
    signal: AbortSignal,
  ): Promise<SampleCount | undefined> {
    const { topic, partition, unreadFrom } = unread;
    const { start } = await this.#options.log.bounds(topic, partition);
    census.forgetBefore(unreadFrom);
    if (atRisk || start > unreadFrom) await this.#survey(census, unread, signal);
    return start > unreadFrom ? (census.count(unreadFrom, start) ?? { ...NO_SAMPLES, isExact: false }) : undefined;
  }

  async #estimate(
    { topic, partition, from, to, tenants }: LostRange & Pick<Unread, 'tenants'>,
    signal: AbortSignal,
  ): Promise<SampleCount | undefined> {
    const census = this.#newCensus(tenants);
    try {
      const { end } = await this.#options.log.bounds(topic, partition);
      await this.#survey(census, { topic, partition, unreadFrom: to, until: end }, signal);
    } catch {
      // What has been seen has to do.
    }
    return census.count(from, to);
  }

  async #survey(census: BacklogCensus, unread: Unread, signal: AbortSignal): Promise<void> {
    const { topic, partition, unreadFrom, until } = unread;
    let from = Math.max(unreadFrom, census.end);
    if (from >= until) return;
    let bytes = 0;
    let records = 0;
    for await (const batch of this.#options.log.read({ topic, partition, from, until, withMoved: true, signal })) {
      census.add(from, batch);
      from = batch.nextOffset;
      records += batch.records.length;
      for (const { value } of batch.records) bytes += value?.length ?? 0;
      if (bytes >= MAX_SURVEY_BYTES || records >= MAX_SURVEY_RECORDS) return;
    }
  }

  #publish(): void {
    const loss = sum(this.#passed, this.#ahead ?? NO_SAMPLES);
    const { target } = this.#options;
    if (loss.samples === 0) this.#note.clear();
    else this.#note.set({ target, accuracy: accuracyOf(loss), ...timesOf(loss) }, loss.samples);
  }
}

function keyOf({ topic, partition, tenants }: Pick<Unread, 'topic' | 'partition' | 'tenants'>): string {
  return JSON.stringify([topic, partition, tenants]);
}

function accuracyOf({ isExact }: SampleCount): string {
  return isExact ? 'exact' : 'estimate';
}

/** An estimate can lie beyond the times that a `Date` holds. */
function timesOf({ oldestMs, newestMs }: SampleCount): Readonly<Record<'oldest' | 'newest', string>> {
  const format = (timeMs: number): string => new Date(Math.min(Math.max(0, timeMs), 8.64e15)).toISOString();
  return { oldest: format(oldestMs), newest: format(newestMs) };
}

function fieldsOf(count: SampleCount): LogFields {
  if (count.samples === 0) return count.isExact ? { samples: 0 } : {};
  return { samples: count.samples, accuracy: accuracyOf(count), ...timesOf(count) };
}
