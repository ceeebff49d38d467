// Records name their partition by an id, which only the list of topics explains. But the versions of format 1 gave out
// ids in a fixed order, so the list follows from the history of the log, of which there are only a few possible ones.
import { REPARTITIONED_TOPICS, type TopicId, TOPICS, type TopicSettings } from '@tandem/log';

export type TopicRow = Omit<TopicSettings, 'replicationFactor'> & { readonly firstId: number };

/** What the other tables of a damaged file still tell. */
export interface Traces {
  /** The rows of the list that are left. */
  readonly rows: readonly TopicRow[];
  /** The number of ids that were given out. */
  readonly ids: number;
  /** The ids of the partitions that ever had a record. */
  readonly used: ReadonlySet<number>;
  readonly claimed: readonly { readonly topic: string; readonly partition: number }[];
}

const words = (text: string): TopicId[] => text.split(' ') as TopicId[];
const STREAM = 'samples deduped elections clusters heartbeats commands ledger tallies partials rollups';
const FIRST_RELEASE = words(`${STREAM} alerts silences nflog notifications members rejects layout`);
const SECOND_RELEASE = words(
  `${STREAM} windows window-index alerts silences nflog notifications members instances rejects layout`,
);
const ADDED_BY_UPGRADE = SECOND_RELEASE.filter((id) => !FIRST_RELEASE.includes(id));
const ADDED_BY_GROWTH = FIRST_RELEASE.filter((id) => (REPARTITIONED_TOPICS as readonly TopicId[]).includes(id));
const NEVER_SPLIT = words('partials rollups');
const SAMPLES = /^(.*)samples(?:\.v(\d+))?$/;

/** The topics that were created together, in the layout of this version. */
type CreatedTogether = readonly [ids: readonly TopicId[], version: number];

/**
 * Returns the missing rows on which all histories agree that fit the traces. They have no retention until a service
 * sets the configured one.
 */
export function lostTopics({ rows, ids, used, claimed }: Traces): TopicRow[] {
  // Dedup claims every partition of the samples, in every layout.
  const counts = new Map<number, number>();
  let prefix = '';
  for (const { topic, partition } of claimed) {
    const [, start, version = 0] = SAMPLES.exec(topic) ?? [];
    if (start === undefined) continue;
    prefix = start;
    counts.set(Number(version), Math.max(partition + 1, counts.get(Number(version)) ?? 0));
  }
  const growths = [...counts.keys()].filter((version) => version > 0).sort((a, b) => a - b);
  const isWritten = (row: TopicRow): boolean =>
    [...used].some((id) => id >= row.firstId && id < row.firstId + row.partitions);
  const fitting = histories(growths.map((version) => [ADDED_BY_GROWTH, version]))
    .map((steps) => listOf(steps, prefix, counts))
    .filter((list) => list.reduce((sum, { partitions }) => sum + partitions, 0) === ids)
    .filter((list) => rows.every((row) => has(list, row)));
  // Every process of the second release reported to `instances`, and a window's parts are always in its index.
  const likely = fitting.filter((list) => {
    const wrote = (id: TopicId): boolean => list.some((row) => row.name === prefix + id && isWritten(row));
    return (
      wrote('instances') && wrote('windows') === wrote('window-index') && (growths.length === 0 || wrote('layout'))
    );
  });
  const lists = likely.length > 0 ? likely : fitting;
  return (lists[0] ?? []).filter((row) => !has(rows, row) && lists.every((list) => has(list, row)));
}

function histories(growths: readonly CreatedTogether[]): (readonly CreatedTogether[])[] {
  const upgrades = Array.from({ length: growths.length + 1 }, (_, at) =>
    growths.toSpliced(at, 0, [ADDED_BY_UPGRADE, 0]),
  );
  return [
    [[SECOND_RELEASE, 0], ...growths],
    ...[growths, ...upgrades].map((later): CreatedTogether[] => [[FIRST_RELEASE, 0], ...later]),
  ];
}

function listOf(steps: readonly CreatedTogether[], prefix: string, counts: ReadonlyMap<number, number>): TopicRow[] {
  let nextId = 0;
  return steps.flatMap(([ids, version]) =>
    ids.map((id) => {
      const name = prefix + id + (version === 0 ? '' : `.v${version}`);
      const partitions = counts.get(NEVER_SPLIT.includes(id) ? 0 : version) ?? Number.NaN;
      nextId += partitions;
      return { name, partitions, policy: TOPICS[id].policy, maxRecordBytes: 1_048_576, firstId: nextId - partitions };
    }),
  );
}

function has(list: readonly TopicRow[], { name, firstId }: TopicRow): boolean {
  return list.some((row) => row.name === name && row.firstId === firstId);
}
