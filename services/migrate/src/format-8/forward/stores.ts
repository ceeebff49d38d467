// The registry of stores, and how far each store has got.
import {
  encodeRegistry,
  idOfTarget,
  type KnownTarget,
  readRegistryText,
  readTargetRegistry,
  registryPlace,
  targetGroup,
} from '@tandem/admin/log/target-registry';
import { LogError, type TopicId } from '@tandem/log';

import { type Commit, commitAll } from '../../step/commit.ts';
import type { MigrationContext, MigrationStep } from '../../step/step.ts';

/** Formats 5 to 7 have no `place` and `address`, which commits since then have appended. */
type OldRow = readonly [
  id: string,
  name: string,
  store: string,
  host: string,
  removed: 0 | 1,
  startFrom: string,
  startMs: number,
  place?: string,
  address?: string | null,
];

/** Version 1. Histograms were left out at level 1 if they had custom buckets, and at level 2 in any case. */
type OldProgress = readonly [version: 1, rules: string, leftOut: number, end: number, gaps: unknown];

/** Version 3 has added `unnamed`, and version 4 `routing`. A tenant that is ahead by 0 is paced. */
type OldLaneNote = readonly [
  version: 2 | 3 | 4,
  main: readonly [offset: number, progress: string | null],
  parked: readonly (readonly [tenant: string, offset: number, progress: string | null])[],
  ahead: readonly (readonly [tenant: string, offset: number])[],
  unnamed?: string,
  routing?: string,
];

const SOURCES: readonly TopicId[] = ['deduped', 'rollups', 'aggregates'];

export const registryStep: MigrationStep = {
  name: 'the list of stores',
  async run(context) {
    const { log, prefix } = context;
    const old = versioned(await readRegistryText(log, prefix));
    if (old === undefined) return;
    const registry = (old[1] as readonly OldRow[]).map(knownTargetOf);
    const { group, topic, partition } = registryPlace(prefix);
    const { end: position } = await log.bounds(topic, partition);
    await commitAll(context, group, [{ topic, partition, position, progress: encodeRegistry(registry) }]);
    context.report(`rewrote the list of ${registry.length} stores`);
  },
};

export const progressStep: MigrationStep = {
  name: 'the progress of stores',
  async run(context) {
    // Joining a group takes some seconds on Kafka, so all are joined at once.
    const rewrites = (await storeIds(context)).map(async (id) => {
      const group = targetGroup(context.prefix, id);
      const commits = await commitsOf(context, group);
      await commitAll(context, group, commits);
      if (commits.length > 0) context.report(`rewrote the progress of ${id} in ${commits.length} partitions`);
    });
    await Promise.all(rewrites);
  },
};

/** Lists the stores that the log knows, and those of the configuration, because formats 1 to 4 have no registry. */
export async function storeIds({ log, prefix, config }: MigrationContext): Promise<readonly string[]> {
  const registry = await readTargetRegistry(log, prefix);
  const configured = config.forward.targets.map(({ name }) => idOfTarget(registry, name));
  return [...new Set([...registry.map(({ id }) => id), ...configured])];
}

function knownTargetOf([id, name, store, host, removed, startFrom, startMs, place, address]: OldRow): KnownTarget {
  const hashes = { store, place: place ?? '', address: address ?? '', host };
  return { id, name: name === '' ? id : name, ...hashes, isRemoved: removed === 1, startFrom, startMs };
}

async function commitsOf({ log, topic: nameOf, hasTopic }: MigrationContext, group: string): Promise<Commit[]> {
  const commits: Commit[] = [];
  for (const id of SOURCES) {
    const topic = nameOf(id);
    const partitions = (await hasTopic(id)) ? await log.partitions(topic) : 0;
    for (let partition = 0; partition < partitions; partition++) {
      const committed = await log.committedProgress(group, topic, partition).catch(unlessForbidden);
      const old = versioned(committed?.progress);
      if (committed === undefined || old === undefined) continue;
      const progress = old[0] === 1 ? progressOf(old as OldProgress) : laneNoteOf(old as OldLaneNote);
      commits.push({ topic, partition, position: committed.position, progress });
    }
  }
  return commits;
}

/** ACLs may no longer allow the group of a store that was removed. */
export function unlessForbidden(error: unknown): undefined {
  if (error instanceof LogError && error.reason === 'misconfigured') return undefined;
  throw error;
}

function progressOf([, rules, leftOut, end, gaps]: OldProgress): string {
  return JSON.stringify([rules, Math.min(1, leftOut), end, gaps]);
}

function laneNoteOf([, main, parked, ahead, unnamed = '', routing = '']: OldLaneNote): string {
  const ofLane = (text: string | null): string | null => {
    const old = versioned(text ?? undefined);
    return old === undefined ? null : progressOf(old as OldProgress);
  };
  return JSON.stringify([
    [main[0], ofLane(main[1])],
    parked.map(([tenant, offset, progress]) => [tenant, offset, ofLane(progress)]),
    ahead.filter(([, offset]) => offset > 0),
    ahead.filter(([, offset]) => offset === 0).map(([tenant]) => tenant),
    unnamed,
    routing,
  ]);
}

/** Parses a text of an old form. Each of them is an array that begins with its version, and none of today's does. */
function versioned(text: string | undefined): readonly unknown[] | undefined {
  if (text === undefined || !/^\[[1-4],/u.test(text)) return undefined;
  try {
    return JSON.parse(text) as readonly unknown[];
  } catch {
    return undefined;
  }
}
