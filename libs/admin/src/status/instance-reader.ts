import { type Log, type LogRecord, readToBarrier } from '@tandem/log';
import { isFarAhead } from '@tandem/prometheus/series';
import { type InstanceReport, instanceReportRecord } from '@tandem/records';
import { describeError } from '@tandem/runtime/errors';
import { runWithin, sleep } from '@tandem/runtime/time';

import { type InstancesTopic, isUnusable } from './instances-topic.ts';
import { type Instance, type Instances, recentRates } from './instances.ts';
import { HISTORY_MS, RateHistory, REPORT_INTERVAL_MS, SILENT_AFTER_MS } from './rate-history.ts';

/** The reports of this process, which do not depend on the log. */
export interface OwnReports {
  readonly history: RateHistory;
  latest(): Promise<InstanceReport>;
}

interface InstanceReaderOptions {
  readonly topic: Pick<InstancesTopic, 'name' | 'isOptional' | 'open' | 'write' | 'disconnect'>;
  /** The reports of this process, if it is a service. Only then does the reader delete the keys of dead instances. */
  readonly own?: OwnReports | undefined;
  /** Ends the reading. */
  readonly signal: AbortSignal;
  /** Unix ms. */
  readonly now: () => number;
  /** How long the caller has for its work. The first answer may wait a third of that for a slow log. */
  readonly timeoutMs?: number | undefined;
}

interface Entry {
  readonly report: InstanceReport;
  readonly appendedAtMs: number;
  /** How far the clock seemed ahead of the log's at each of the last reports. */
  readonly skewsMs: readonly number[];
  readonly history: RateHistory;
}

const MAX_INSTANCES = 1000;
/** A slow append looks like a clock that is behind, so the least skew of this many reports counts. */
const SKEW_REPORTS = 6;
/** The first answer gives the log at least this long. */
const MIN_LOAD_MS = 5000;
const BETWEEN_READS_MS = 2000;
const RETRY_UNUSABLE_MS = 30_000;
/** Compaction leaves the keys of dead instances at the start of the topic. */
const MAX_SWEPT_RECORDS = 2000;

/** Follows the topic `instances` from its first use. */
export class InstanceReader {
  readonly #options: InstanceReaderOptions;
  readonly #entries = new Map<string, Entry>();
  #loaded: Promise<unknown> | undefined;
  #readProblem: Instances['problem'] = { kind: 'away', message: 'it has not answered yet' };
  #pingProblem: Instances['problem'] = null;
  /** How far this clock is ahead of the log's. */
  #skewMs = 0;

  constructor(options: InstanceReaderOptions) {
    this.#options = options;
  }

  /** Never rejects because of the log. */
  current(): Promise<Instances> {
    return this.#list(this.#options.own);
  }

  /** Like {@link current}, but knows this process only by the reports that have reached the log. */
  logged(): Promise<Instances> {
    return this.#list(undefined);
  }

  async #list(own: OwnReports | undefined): Promise<Instances> {
    const { now, timeoutMs = 0 } = this.#options;
    const loadMs = Math.max(MIN_LOAD_MS, Math.ceil(timeoutMs / 3));
    await (this.#loaded ??= runWithin(() => new Promise<void>((loaded) => void this.#follow(loaded)), loadMs));
    const ownReport = await own?.latest();
    const logNowMs = now() - this.#skewMs;
    const others = [...this.#entries.values()].filter(({ report }) => report.id !== ownReport?.id);
    const all = others.map((entry) => instanceOf(entry.report, logNowMs - entry.appendedAtMs, entry));
    const histories = others.map(({ history }) => ({ history, nowMs: logNowMs }));
    if (own !== undefined && ownReport !== undefined) {
      // This process runs, however long it has taken to write its report.
      const ageMs = Math.min(now() - ownReport.sentAtMs, SILENT_AFTER_MS);
      all.push(instanceOf(ownReport, ageMs, this.#entries.get(ownReport.id)));
      histories.push({ history: own.history, nowMs: now() });
    }
    return {
      instances: all
        .filter((one) => one.ageMs < HISTORY_MS && !all.some((other) => replaces(other, one)))
        .toSorted((a, b) => sortKey(a).localeCompare(sortKey(b))),
      problem: this.#pingProblem ?? this.#readProblem,
      recent: (name, target) => recentRates(histories, name, target),
    };
  }

  async #follow(onLoaded: () => void): Promise<void> {
    const { topic, signal } = this.#options;
    while (!signal.aborted) {
      const attempt = new AbortController();
      let retryMs = REPORT_INTERVAL_MS;
      try {
        await this.#read(await topic.open(), AbortSignal.any([signal, attempt.signal]), onLoaded);
      } catch (error) {
        this.#readProblem = { kind: isUnusable(error) ? 'unusable' : 'away', message: describeError(error) };
        if (topic.isOptional && isUnusable(error)) retryMs = RETRY_UNUSABLE_MS;
      }
      attempt.abort();
      this.#pingProblem = null;
      topic.disconnect();
      onLoaded();
      await sleep(retryMs, signal);
    }
    onLoaded();
  }

  async #read(log: Log, signal: AbortSignal, onLoaded: () => void): Promise<void> {
    const { topic, now } = this.#options;
    const source = { topic: topic.name, partition: 0, signal };
    const from = await log.offsetAt(topic.name, 0, now() - HISTORY_MS);
    this.#entries.clear();
    const next = await readToBarrier(log, source, from, (record) => this.#apply(record));
    this.#readProblem = null;
    onLoaded();
    void this.#watch(log, signal);
    this.#sweep(log, from, signal).catch(() => undefined);
    for await (const { records } of log.read({ ...source, from: next })) {
      for (const record of records) {
        this.#apply(record);
        this.#skewMs = now() - record.timestampMs;
      }
      // Otherwise each report of each instance would cost every reader a request to Kafka.
      if (topic.isOptional) await sleep(BETWEEN_READS_MS, signal);
    }
  }

  #apply(record: LogRecord): void {
    const id = idOf(record);
    // An instance that died while the clock was ahead would seem alive until that time.
    for (const [other, entry] of this.#entries) {
      if (isFarAhead(entry.appendedAtMs, record.timestampMs))
        this.#entries.set(other, { ...entry, appendedAtMs: record.timestampMs - 1 });
    }
    const known = this.#entries.get(id);
    if (record.value === null) {
      this.#entries.delete(id);
      return;
    }
    const decoded = instanceReportRecord.decode(record);
    if (!decoded.ok || (known === undefined && this.#entries.size >= MAX_INSTANCES)) return;
    const history = known?.history ?? new RateHistory();
    history.add(record.timestampMs, decoded.value);
    const report = { ...decoded.value, rules: decoded.value.rules ?? known?.report.rules ?? null };
    const skewsMs = [...(known?.skewsMs ?? []), report.sentAtMs - record.timestampMs].slice(-SKEW_REPORTS);
    this.#entries.set(id, { report, appendedAtMs: record.timestampMs, skewsMs, history });
  }

  /** A read stalls during an outage, so only a ping can tell it from instances that have all gone silent. */
  async #watch(log: Log, signal: AbortSignal): Promise<void> {
    for (;;) {
      await sleep(REPORT_INTERVAL_MS, signal);
      const problem = await log.ping(REPORT_INTERVAL_MS).then(
        () => null,
        (error: unknown) => ({ kind: 'away' as const, message: describeError(error) }),
      );
      if (signal.aborted) return;
      this.#pingProblem = problem;
      if (problem !== null) continue;
      const oldestMs = this.#options.now() - this.#skewMs - HISTORY_MS;
      const dead = [...this.#entries].filter(([, { appendedAtMs }]) => appendedAtMs < oldestMs).map(([id]) => id);
      for (const id of dead) this.#entries.delete(id);
      await this.#bury(dead).catch(() => undefined);
    }
  }

  /** Deletes the keys of instances that died while nobody was reading. */
  async #sweep(log: Log, until: number, signal: AbortSignal): Promise<void> {
    const { topic, own } = this.#options;
    if (own === undefined) return;
    const { start } = await log.bounds(topic.name, 0);
    const ids = new Set<string>();
    let count = 0;
    for await (const { records } of log.read({ topic: topic.name, partition: 0, from: start, until, signal })) {
      for (const record of records) ids[record.value === null ? 'delete' : 'add'](idOf(record));
      if ((count += records.length) >= MAX_SWEPT_RECORDS) break;
    }
    await this.#bury([...ids].filter((id) => !this.#entries.has(id)));
  }

  /** An instance that is alive after all comes back with its next report. */
  async #bury(ids: readonly string[]): Promise<void> {
    const { topic, own, signal } = this.#options;
    if (own !== undefined && ids.length > 0 && !signal.aborted) await topic.write(ids, { value: null });
  }
}

function idOf({ key }: LogRecord): string {
  return Buffer.from(key ?? []).toString();
}

function instanceOf(report: InstanceReport, ageMs: number, logged: Entry | undefined): Instance {
  const clockSkewMs = logged?.skewsMs.toSorted((a, b) => Math.abs(a) - Math.abs(b))[0] ?? null;
  return { report, ageMs: Math.max(0, ageMs), isSilent: ageMs > SILENT_AFTER_MS, clockSkewMs };
}

/** Whether an instance is the restart of one that crashed. Its clock may have been set back in between. */
function replaces(later: Instance, { report, ageMs, isSilent }: Instance): boolean {
  if (later.report.url !== report.url || later.ageMs > ageMs || later.report.id === report.id) return false;
  return later.report.startedAtMs > report.sentAtMs || (isSilent && isFarAhead(report.sentAtMs, later.report.sentAtMs));
}

function sortKey({ report }: Instance): string {
  return `${report.services.join(',')} ${report.url}`;
}
