import type { LogRecord } from '@tandem/log';
import { CARRIED_KIND, HEADER, isBody } from '@tandem/records';
import type { SampleReader } from '@tandem/remote-write';
import { inTurn, unlessAborted } from '@tandem/runtime/time';

import { readBody } from '../records/read-body.ts';
import type { FederationSettings } from '../settings.ts';
import type { Followed, FollowedSelectors, Match } from './followed-selectors.ts';
import { Holdings, type HoldingsOptions } from './holdings.ts';
import { type FederatedTopic, LogReading, type LogReadingOptions } from './log-reading.ts';
import type { DescribedRules } from './metadata.ts';
import type { NewestSamples } from './newest-samples.ts';

interface FollowedSeriesOptions extends HoldingsOptions, Pick<LogReadingOptions, 'log' | 'supervisor'> {
  readonly settings: FederationSettings;
  readonly rules: DescribedRules;
  readonly onUnreadable: (topic: FederatedTopic, problem: string) => void;
}

/** The series of a scrape. */
export interface View {
  readonly samples: Pick<NewestSamples, 'byMetric'>;
  /** Says why they are not whole. Ask again after reading them, because a selector may give way at any time. */
  problem(): string | undefined;
}

/** The series that are not selected are forgotten after this many sweeps. */
const UNSELECTED_SWEEPS = 30;

/**
 * Follows each selector from its first scrape. A new selector needs the whole lookback, so it starts another reading of
 * the log. That takes the place of the running one when it has caught up. Both add to the same series meanwhile.
 */
export class FollowedSeries {
  readonly #options: FollowedSeriesOptions;
  readonly #holdings: Holdings;
  /** Readings are numbered from 1. These are the last that a selector waits for, that has begun, and that has loaded. */
  readonly #readings = { wanted: 0, begun: 0, loaded: 0 };
  #warmReading = 0;
  #current: LogReading | undefined;
  #next: { readonly reading: LogReading; readonly loaded: Promise<void> } | undefined;
  #makingRoom: Promise<void> | undefined;
  /** The selectors from this reading on may lack samples that the log had removed by that time, Unix ms. */
  #losses: readonly { readonly fromReading: number; readonly untilMs: number }[] = [];
  readonly #wentBack = new Map<number, string>();
  #sweeps = 0;
  #isStopped = false;

  constructor(options: FollowedSeriesOptions) {
    this.#options = options;
    this.#holdings = new Holdings(options);
  }

  get size(): number {
    return this.#holdings.series;
  }

  /** Whether the selectors that are kept warm have been read. */
  get isWarm(): boolean {
    return this.#readings.loaded >= this.#warmReading;
  }

  keepWarm(matches: readonly Match[]): void {
    this.#warmReading = this.#holdings.keepWarm(matches, this.#readings.begun + 1);
    this.#want(this.#warmReading);
  }

  /**
   * Returns a tenant's series once they have all that the log had at the call.
   *
   * @throws {Error} if the signal aborts first, or the log is unavailable
   */
  async view(name: string, matches: readonly Match[], signal: AbortSignal): Promise<View> {
    const { tenant, asked } = this.#holdings.ask(name, matches, this.#readings.begun + 1);
    const needed = asked.reduce((last, { reading }) => Math.max(last, reading), 0);
    const view = { samples: tenant.samples, problem: (): string | undefined => this.#problemOf(tenant, asked) };
    this.#want(needed);
    while (asked.length > 0 && view.problem() === undefined) {
      const current = this.#readings.loaded >= needed ? this.#current : undefined;
      const progress = current?.readToEnd(signal) ?? this.#next?.loaded;
      if (progress === undefined) throw new Error('cannot answer: the log is not being read');
      if ((await unlessAborted<unknown>(progress, signal)) === true) break;
    }
    return view;
  }

  async sweep(): Promise<void> {
    if (++this.#sweeps % UNSELECTED_SWEEPS === 0) this.#holdings.forgetUnselected();
    await this.#holdings.sweep();
    await this.#makeRoom();
    if (!this.#holdings.isEmpty) return;
    const unused = this.#current;
    this.#current = undefined;
    await unused?.stop();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([this.#current?.stop(), this.#next?.reading.stop(), this.#makingRoom]);
    this.#holdings.close();
  }

  #problemOf(tenant: FollowedSelectors, asked: readonly Followed[]): string | undefined {
    if (this.#isStopped) return 'the process is stopping';
    const refused = asked.find((followed) => !tenant.keeps(followed));
    if (refused !== undefined)
      return `the series of ${refused.text} do not fit into the memory budget or rollup.federate.max_series: select fewer, or raise the limit`;
    const { settings, now } = this.#options;
    const lacking = this.#losses.filter(({ fromReading }) => asked.some(({ reading }) => reading >= fromReading));
    const leftMs = Math.max(...lacking.map(({ untilMs }) => untilMs)) + settings.lookbackMs - now();
    if (leftMs <= 0) return undefined;
    return `the log has removed samples of the lookback, so answers could lack series for another ${Math.ceil(leftMs / 1000)} s`;
  }

  /** Begins the next reading if a selector waits for it. Only one loads at a time, and takes all that have come. */
  #want(wanted: number): void {
    const readings = this.#readings;
    readings.wanted = Math.max(readings.wanted, wanted);
    if (this.#next !== undefined || readings.begun >= readings.wanted || this.#isStopped) return;
    const number = ++readings.begun;
    const reading = new LogReading({
      ...this.#options,
      take: (record, topic, partition) => this.#take(record, topic, partition),
      // What was gone at the start is lacking only for new selectors, because the running reading has taken it.
      onLost: (untilMs, isAtStart) => this.#noteLoss(isAtStart ? number : 0, untilMs),
    });
    const loaded = reading.load().then(async () => {
      const replaced = this.#current;
      this.#current = reading;
      this.#next = undefined;
      readings.loaded = number;
      this.#want(number);
      await replaced?.stop();
    });
    this.#next = { reading, loaded };
  }

  #noteLoss(fromReading: number, untilMs: number): void {
    const oldestMs = this.#options.now() - this.#options.settings.lookbackMs;
    this.#losses = [...this.#losses, { fromReading, untilMs }].filter((loss) => loss.untilMs > oldestMs);
  }

  async #take(record: LogRecord, topic: FederatedTopic, partition: number): Promise<void> {
    const { headers } = record;
    const back = headers[HEADER.wentBack];
    if (back !== undefined && back !== this.#wentBack.get(partition)) {
      this.#wentBack.set(partition, back);
      this.#holdings.forgetFuture();
    }
    if (!isBody(headers) && headers[HEADER.kind] !== CARRIED_KIND) return;
    const { settings, rules, now, onUnreadable } = this.#options;
    if (Number(headers[HEADER.maxTimestampMs]) < now() - settings.lookbackMs) return;
    const unreadable = (problem: string): void => onUnreadable(topic, problem);
    await inTurn(() =>
      this.#holdings.add(headers[HEADER.tenant] ?? '', unreadable, (reader) => {
        const filtered = topic === 'deduped' ? withoutReplaced(reader, rules) : reader;
        const problem = readBody(record, settings.maxDecodedBytes, () => filtered);
        if (problem !== undefined) unreadable(problem);
      }),
    );
    await this.#makeRoom();
  }

  /** All readers wait for this, so that the series do not grow meanwhile. */
  #makeRoom(): Promise<void> | undefined {
    if (this.#makingRoom === undefined && this.#holdings.isOverLimit)
      this.#makingRoom = this.#holdings.makeRoom(this.#readings.loaded).finally(() => (this.#makingRoom = undefined));
    return this.#makingRoom;
  }
}

/** Skips the input of stream aggregations that keep its names, which would mix with their output. */
function withoutReplaced(reader: SampleReader, { configured }: DescribedRules): SampleReader {
  const replacing = configured.filter(({ replaces }) => replaces !== undefined);
  if (replacing.length === 0) return reader;
  return {
    ...reader,
    series: (high, low, labels, hasEnded) => {
      const own = labels();
      return replacing.some(({ replaces }) => replaces?.(own)) ? -1 : reader.series(high, low, () => own, hasEnded);
    },
  };
}
