// The records of `aggregate-forms`. A change applies from a fixed time after its record's own append time, so it cannot
// come too late however long its commit has taken.
import { GAUGE_OPERATORS, METRIC_KINDS } from '@tandem/aggregates/entries';
import {
  type AggregateSettings,
  type Form,
  type FormChange,
  isRaw,
  type Misfit,
  NOTICE_MS,
  type Schedule,
  Version,
} from '@tandem/aggregates/forms';
import type { LogRecord, OutgoingRecord } from '@tandem/log';
import {
  type AggregateEntries,
  aggregateEntriesRecord,
  type AggregateForm,
  aggregateFormRecord,
} from '@tandem/records';

type StoredVersion = AggregateEntries['versions'][number];
type StoredChange = AggregateForm['changes'][number];
type Content = Pick<OutgoingRecord, 'key' | 'value' | 'headers'>;

/** A replay or a retry of older records than these changes cover sends them raw. */
const MAX_CHANGES = 32;
/** The versions share a record. */
const MAX_VERSIONS_LENGTH = 800_000;

/** Enters a record into a target's schedule, if it is that target's. Returns the problem if it cannot be read. */
export function applyRecord(schedule: Schedule, target: string, record: LogRecord): string | undefined {
  const whole = Buffer.from(record.key ?? []).toString();
  if (!whole.startsWith(`${target}/`)) return undefined;
  const key = whole.slice(target.length + 1);
  if (record.value === null) {
    if (key === '') schedule.versions = [];
    else schedule.forms.delete(key);
  } else if (aggregateEntriesRecord.is(record.headers)) {
    const read = aggregateEntriesRecord.decode(record);
    if (!read.ok) return read.problem;
    schedule.versions = read.value.versions.map((version) => versionOf(version, record));
  } else if (aggregateFormRecord.is(record.headers)) {
    const changes = readFormChanges(record);
    if (typeof changes === 'string') return changes;
    schedule.forms.set(key, { changes, writtenMs: record.timestampMs });
  }
  return undefined;
}

/** Returns a version as it is stored in a record. */
export function versionOf(version: StoredVersion, record: LogRecord): Version {
  return new Version(settingsOf(version), startOf(version, record));
}

/** Returns the changes in a metric's record, or the problem if it cannot be read. */
export function readFormChanges(record: LogRecord): readonly FormChange[] | string {
  const read = aggregateFormRecord.decode(record);
  if (!read.ok) return read.problem;
  return read.value.changes.map((change) => ({ fromMs: startOf(change, record), form: formOf(change) }));
}

function startOf({ fromMs }: StoredVersion | StoredChange, record: LogRecord): number {
  return fromMs ?? record.timestampMs + NOTICE_MS;
}

/** Announces a version. The first one of all needs no notice, because no metric has a form yet. */
export function versionRecord(schedule: Schedule, target: string, settings: AggregateSettings): Content {
  const isFirst = schedule.versions.length + schedule.forms.size === 0;
  return entriesRecord(target, [...schedule.versions, { settings, fromMs: isFirst ? 0 : null }]);
}

/** Announces a metric's next form. Without one, it only renews the record. */
export function formRecord(schedule: Schedule, target: string, key: string, form?: Form): Content {
  const changes = schedule.forms.get(key)?.changes ?? [];
  return formChangesRecord(target, key, form === undefined ? changes : [...changes, { form, fromMs: null }]);
}

/** Encodes the last versions that fit. One without a start applies after the notice. */
export function entriesRecord(
  target: string,
  all: readonly { readonly settings: AggregateSettings; readonly fromMs: number | null }[],
): Content {
  const versions = all.slice(-MAX_CHANGES).map(({ settings, fromMs }) => storedVersion(settings, fromMs));
  while (versions.length > 2 && JSON.stringify(versions).length > MAX_VERSIONS_LENGTH) versions.shift();
  return { key: keyOf(target, ''), ...aggregateEntriesRecord.encode({ versions }) };
}

/** Does the same for the forms of a metric. */
export function formChangesRecord(
  target: string,
  key: string,
  all: readonly { readonly form: Form; readonly fromMs: number | null }[],
): Content {
  const changes = all.slice(-MAX_CHANGES).map(({ form, fromMs }) => storedChange(form, fromMs));
  return { key: keyOf(target, key), ...aggregateFormRecord.encode({ changes }) };
}

/** @param key that of a metric, or empty for the entries */
export function tombstone(target: string, key: string): Content {
  return { key: keyOf(target, key), value: null };
}

function keyOf(target: string, key: string): Uint8Array {
  return Buffer.from(`${target}/${key}`);
}

function storedVersion(
  { entries, intervalMs, clusters, tenants }: AggregateSettings,
  fromMs: number | null,
): StoredVersion {
  return {
    fromMs,
    entries: entries.map(({ match, without, type, gauges }) => ({ match, without, type: type ?? null, gauges })),
    intervalMs: intervalMs ?? null,
    tenants: tenants ?? null,
    clusterLabel: clusters.general,
    clusterLabels: Object.fromEntries(clusters.ofTenants.map(({ tenant, label }) => [tenant, label])),
  };
}

function settingsOf({ entries, intervalMs, tenants, clusterLabel, clusterLabels }: StoredVersion): AggregateSettings {
  const ofTenants = Object.entries(clusterLabels).map(([tenant, label]) => ({ tenant, label }));
  return {
    entries: entries.map(({ match, without, type, gauges }) => ({
      match,
      without,
      type: METRIC_KINDS.find((kind) => kind === type),
      gauges: GAUGE_OPERATORS.find((operator) => operator === gauges) ?? 'sum',
    })),
    intervalMs: intervalMs ?? undefined,
    tenants: tenants ?? undefined,
    clusters: { general: clusterLabel, ofTenants },
  };
}

function storedChange(form: Form, fromMs: number | null): StoredChange {
  if (isRaw(form)) return { fromMs, form: form.misfit, isCertain: false, scrapeMs: 0, intervalMs: 0 };
  const { kind, isCertain, scrapeMs, intervalMs } = form;
  return { fromMs, form: kind, isCertain, scrapeMs, intervalMs };
}

function formOf({ form, isCertain, scrapeMs, intervalMs }: StoredChange): Form {
  const kind = METRIC_KINDS.find((each) => each === form);
  return kind === undefined ? { misfit: form as Misfit } : { kind, isCertain, scrapeMs, intervalMs };
}
