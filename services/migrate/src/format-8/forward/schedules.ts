// The entries and forms of each store. Rollup's periods become versions, forms and a snapshot like any other.
import { Aggregation, Room, snapshotOf } from '@tandem/aggregates/aggregation';
import { Schedule, type Version } from '@tandem/aggregates/forms';
import { entriesRecord, formChangesRecord, readFormChanges, versionOf } from '@tandem/forward/stored';
import { LogError, type LogRecord } from '@tandem/log';
import { MemoryBudget } from '@tandem/runtime/memory';

import { appendAll, latestRecords } from '../../step/compacted.ts';
import type { MigrationContext, MigrationStep } from '../../step/step.ts';
import { oldEntriesRecord } from './old-records.ts';
import {
  formsOf,
  type LastSample,
  lastSamplesOf,
  metricKeyOf,
  parsePeriods,
  type Period,
  periodsInCheckpoint,
  versionsOf,
} from './periods.ts';
import { encodePart, readSnapshot, writeSnapshot } from './snapshots.ts';

interface OldSchedule {
  readonly id: string;
  readonly periods: readonly Period[];
  /** Those that forward has announced. They follow the periods. */
  readonly versions: readonly Version[];
}

/** The last record of each key in `aggregate-forms`. That of a store's entries is its ID and a slash. */
type Announced = ReadonlyMap<string, LogRecord>;

/** Rollup forgot a series after five minutes, and its interval was at most two. */
const REACH_MS = 420_000;

export const schedulesStep: MigrationStep = {
  name: 'the entries of aggregates',
  async run(context) {
    const periods = await periodsInCheckpoint(context);
    if (!(await context.hasTopic('aggregate-forms')) || !(await context.hasTopic('aggregates'))) {
      refuseOpen(context, periods);
      return;
    }
    const records = await latestRecords(context, 'aggregate-forms', 0);
    const announced = new Map(records.map((record) => [Buffer.from(record.key ?? []).toString(), record]));
    for (const old of oldSchedules(announced, periods)) await rewrite(context, old, announced);
  },
};

/** Without its entries, a store would get the samples of its backlog both raw and in aggregates. */
function refuseOpen({ topic }: MigrationContext, periods: readonly Period[]): void {
  const open = periods.find(({ isOpen, entries }) => isOpen && entries.length > 0);
  if (open === undefined) return;
  const topics = `"${topic('aggregates')}" and "${topic('aggregate-forms')}"`;
  const remedy = 'create them and grant their ACLs, then migrate again';
  throw new LogError(
    'misconfigured',
    `cannot migrate the aggregates of ${open.target} without the topics ${topics}: ${remedy}`,
  );
}

function* oldSchedules(announced: Announced, inCheckpoint: readonly Period[]): Generator<OldSchedule, void, void> {
  for (const [key, record] of announced) {
    const old = oldEntriesRecord.decode(record);
    if (!old.ok) continue;
    const versions = old.value.versions.map((version) => versionOf(version, record));
    yield { id: key.slice(0, -1), periods: parsePeriods(old.value.periods), versions };
  }
  for (const [id, periods] of Map.groupBy(inCheckpoint, ({ target }) => target))
    if (!announced.has(`${id}/`)) yield { id, periods, versions: [] };
}

/** The entries come last, because a store whose entries are in today's form is skipped. */
async function rewrite(context: MigrationContext, old: OldSchedule, announced: Announced): Promise<void> {
  const { id, periods } = old;
  const ofRollup = versionsOf(periods);
  const samples = periods.length === 0 ? [] : await lastSamplesOf(context, id);
  const period = periods.at(-1);
  const version = ofRollup.at(-1);
  // An aggregator that has announced entries has taken the totals over already.
  const isWithRollup = period?.isOpen === true && old.versions.length === 0;
  if (isWithRollup && version !== undefined && (await readSnapshot(context, id)) === undefined)
    await handOverTotals(context, period, version, samples);
  const forms = [...formsOf(ofRollup, samples)].map(([key, earlier]) => {
    const record = announced.get(`${id}/${key}`);
    const changes = record === undefined ? [] : readFormChanges(record);
    const later = typeof changes === 'string' ? [] : changes;
    const missing = earlier.filter(({ fromMs }) => fromMs < (later[0]?.fromMs ?? Infinity));
    return formChangesRecord(id, key, [...missing, ...later]);
  });
  const place = { topic: context.topic('aggregate-forms'), partition: 0 };
  await appendAll(
    context,
    forms.map((record) => ({ ...place, ...record })),
  );
  await appendAll(context, [{ ...place, ...entriesRecord(id, [...ofRollup, ...old.versions]) }]);
  context.report(`rewrote the entries of ${id}`);
}

/**
 * Writes a snapshot that has rollup's totals, but no series. It lies so far back that the aggregator meets each series
 * again before the time up to which the totals have counted.
 */
async function handOverTotals(
  context: MigrationContext,
  { target, lastMs }: Period,
  version: Version,
  samples: readonly LastSample[],
): Promise<void> {
  const { log } = context;
  const timeMs = lastMs - REACH_MS;
  const schedule = new Schedule();
  const aggregation = new Aggregation({
    schedule,
    room: new Room(schedule, new MemoryBudget(), () => () => undefined),
  });
  for (const sample of samples.filter((each) => each.timeMs >= timeMs)) {
    const tenant = aggregation.tenantOf(sample.tenant);
    const output = tenant.outputOf(tenant.metricOf(metricKeyOf(version, sample)), sample.labels);
    output.countedMs = output.cutMs = output.timeMs = output.totalMs = sample.timeMs;
    output.total = sample.value;
    output.isStale = sample.value === undefined;
  }
  const topic = context.topic('deduped');
  const length = await log.partitions(topic);
  const offsets = await Promise.all(Array.from({ length }, (_, partition) => log.offsetAt(topic, partition, timeMs)));
  const parts = Array.from(snapshotOf(aggregation), encodePart);
  await writeSnapshot(context, target, { start: { offsets, timeMs }, parts, since: [] });
}
