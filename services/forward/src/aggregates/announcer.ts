import type { Aggregation } from '@tandem/aggregates/aggregation';
import { type AggregateSettings, type Form, NOTICE_MS } from '@tandem/aggregates/forms';
import type { OutgoingRecord } from '@tandem/log';

import type { AggregatesContext } from './context.ts';
import type { Journal } from './journal.ts';
import { formRecord, tombstone, versionRecord } from './schedule-records.ts';
import type { StoredSchedule } from './stored-schedule.ts';

type Content = Pick<OutgoingRecord, 'key' | 'value' | 'headers'>;

const DAY_MS = 86_400_000;
/** An instance whose configuration is older than the last version leaves that alone for this long, as in a rollout. */
const ROLLOUT_MS = 300_000;
/** The record of a metric that has samples is written again after this time, so an older one is of a metric that is gone. */
const RENEW_MS = 7 * DAY_MS;
/** It is well beyond the retention of rejects, which a retry reduces as they were then. */
const KEEP_MS = 30 * DAY_MS;
const RECORDS_PER_COMMIT = 10_000;

/** Writes the changes of a target's schedule, while its aggregator holds the claim. */
export class Announcer {
  readonly #context: AggregatesContext;
  readonly #stored: StoredSchedule;
  readonly #journal: Pick<Journal, 'commit'>;
  readonly #configuredAtMs: number;
  readonly #claimedAtMs: number;
  readonly #settings: AggregateSettings;

  constructor(context: AggregatesContext, stored: StoredSchedule, journal: Journal, configuredAtMs: number) {
    const { target, clusters, now } = context;
    this.#context = context;
    this.#stored = stored;
    this.#journal = journal;
    this.#configuredAtMs = configuredAtMs;
    this.#claimedAtMs = now();
    this.#settings = { entries: [], intervalMs: undefined, ...target.aggregate, clusters };
  }

  /** Whether the log has the configured entries as its last version. */
  get isUpToDate(): boolean {
    const textOf = (settings: AggregateSettings | undefined): string =>
      JSON.stringify([
        settings?.intervalMs,
        settings?.tenants,
        settings?.clusters.general,
        settings?.clusters.ofTenants.map(({ tenant, label }) => `${tenant} ${label}`).sort(),
        settings?.entries.map((each) => [each.match, each.without, each.type, each.gauges]),
      ]);
    return textOf(this.#stored.schedule.versions.at(-1)?.settings) === textOf(this.#settings);
  }

  /** Announces the configured entries as soon as that is safe. Returns whether the log has them. */
  async announceEntries(): Promise<boolean> {
    if (this.isUpToDate) return true;
    const { id, target, logger, now } = this.#context;
    const { schedule } = this.#stored;
    const announcedMs = (schedule.versions.at(-1)?.fromMs ?? 0) - NOTICE_MS;
    if (this.#configuredAtMs < announcedMs && Math.abs(now() - this.#claimedAtMs) < ROLLOUT_MS) return false;
    const isUnsettled = (key: string): boolean => !schedule.mayGoRaw(key, now());
    if ([...schedule.forms.keys()].some(isUnsettled)) return false;
    await this.#write([versionRecord(schedule, id, this.#settings)]);
    logger.info({ target: target.name, entries: this.#settings.entries.length }, 'aggregate entries applied');
    return true;
  }

  announceForms(forms: ReadonlyMap<string, Form>): Promise<void> {
    const { schedule } = this.#stored;
    return this.#write(Array.from(forms, ([key, form]) => formRecord(schedule, this.#context.id, key, form)));
  }

  /** Announces again what was announced while the clock was ahead, because that would not apply for as long. */
  repeatForPresent(): Promise<void> {
    const { id, now } = this.#context;
    const { schedule } = this.#stored;
    const isAhead = (change: { readonly fromMs: number } | undefined): boolean =>
      change !== undefined && change.fromMs > now() + 2 * NOTICE_MS;
    const version = schedule.versions.at(-1);
    const records = version !== undefined && isAhead(version) ? [versionRecord(schedule, id, version.settings)] : [];
    for (const [key, { changes }] of schedule.forms)
      if (isAhead(changes.at(-1))) records.push(formRecord(schedule, id, key, changes.at(-1)?.form));
    return this.#write(records);
  }

  /** Removes the records of what has been gone for long. */
  tidy({ tenants }: Aggregation): Promise<void> {
    const { id, now } = this.#context;
    const { schedule } = this.#stored;
    const live = new Set([...tenants.values()].flatMap(({ metrics }) => [...metrics.keys()]));
    const records: Content[] = [];
    for (const [key, { writtenMs }] of schedule.forms) {
      if (now() - writtenMs < (live.has(key) ? RENEW_MS : RENEW_MS + KEEP_MS)) continue;
      records.push(live.has(key) ? formRecord(schedule, id, key) : tombstone(id, key));
    }
    const last = schedule.versions.at(-1);
    if (last?.settings.entries.length === 0 && schedule.forms.size === 0 && now() - last.fromMs > KEEP_MS)
      records.push(tombstone(id, ''));
    return this.#write(records);
  }

  async #write(records: readonly Content[]): Promise<void> {
    if (records.length === 0) return;
    const place = { topic: this.#context.topics.forms, partition: 0 };
    for (let from = 0; from < records.length; from += RECORDS_PER_COMMIT)
      await this.#journal.commit(records.slice(from, from + RECORDS_PER_COMMIT).map((each) => ({ ...place, ...each })));
    await this.#stored.refresh();
  }
}
