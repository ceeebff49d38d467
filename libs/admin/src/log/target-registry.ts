// The log remembers the targets that it has been forwarded to, so that a target can change its name.
import { LogError, MAX_PROGRESS_LENGTH, type ProgressReader, topicName } from '@tandem/log';
import { z } from 'zod';

/** The times of a backlog's samples, Unix ms. */
export interface Backlog {
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface KnownTarget {
  /** Names its consumer group, its aggregates and its rejects for good. It is its first name, unless that was taken. */
  readonly id: string;
  readonly name: string;
  /** A hash of the store that it writes to, and of the samples that it gets. */
  readonly store: string;
  /** A hash of the store alone, or empty if that is not known. */
  readonly place: string;
  /** A hash of the store's URL, without the credentials and headers that can choose a tenant behind it, or empty. */
  readonly address: string;
  /** A hash of the machine's name if the store is at a loopback address, or else empty. */
  readonly host: string;
  /** Whether the configuration that was registered last lacks it. */
  readonly isRemoved: boolean;
  /** Its `start_from`, or empty. */
  readonly startFrom: string;
  /** It gets the records from this append time on, Unix ms. 0 stands for the oldest. */
  readonly startMs: number;
  /** What it had not got when it was removed, if that is worth telling. */
  readonly backlog?: Backlog | undefined;
}

/** The configured targets come first, and then the removed ones, newest first. */
export type TargetRegistry = readonly KnownTarget[];

/** A row has the fields of a {@link KnownTarget} in their order. Its name is empty if that is its ID. */
const stored = z.array(
  z.tuple([
    z.string(),
    z.string(),
    z.string(),
    z.string(),
    z.string(),
    z.string(),
    z.literal([0, 1]),
    z.string(),
    z.number(),
    z.tuple([z.number(), z.number()]).optional(),
  ]),
);

/**
 * Forward stores the registry in the offset metadata of a consumer group, which needs no further ACL. Only the instance
 * that owns the partition writes it. The group reads `layout`, because `topics grow` never replaces that topic.
 */
export function registryPlace(prefix: string): {
  readonly group: string;
  readonly topic: string;
  readonly partition: 0;
} {
  return { group: `${prefix}forward:targets`, topic: topicName(prefix, 'layout'), partition: 0 };
}

export function targetGroup(prefix: string, id: string): string {
  return `${prefix}forward.${id}`;
}

/** Its one member that holds partition 0 of `aggregates` computes the target's aggregates. */
export function aggregatorGroup(prefix: string, id: string): string {
  return `${prefix}forward:aggregates.${id}`;
}

/** It is empty where ACLs name each group and leave this one out. @throws {LogError} */
export async function readTargetRegistry(log: ProgressReader, prefix: string): Promise<TargetRegistry> {
  return decodeRegistry(await readRegistryText(log, prefix));
}

/** Returns `undefined` if forward has never run on the log, or the registry is gone or forbidden. @throws {LogError} */
export async function readRegistryText(log: ProgressReader, prefix: string): Promise<string | undefined> {
  const { group, topic, partition } = registryPlace(prefix);
  try {
    return (await log.committedProgress(group, topic, partition))?.progress;
  } catch (error) {
    if (error instanceof LogError && (error.reason === 'misconfigured' || error.reason === 'unknown-topic'))
      return undefined;
    throw error;
  }
}

export function decodeRegistry(text: string | undefined): TargetRegistry {
  const rows = stored.safeParse(parseJson(text)).data ?? [];
  return rows.map(([id, name, store, place, address, host, removed, startFrom, startMs, times]) => ({
    id,
    name: name === '' ? id : name,
    store,
    place,
    address,
    host,
    isRemoved: removed === 1,
    startFrom,
    startMs,
    backlog: times && { fromMs: times[0], untilMs: times[1] },
  }));
}

/** If not all fit, it leaves out removed targets first, and then those that their names alone would find again. */
export function encodeRegistry(registry: TargetRegistry): string {
  const rank = ({ id, name, startMs, isRemoved }: KnownTarget): number => {
    if (isRemoved) return 2;
    return id === name && startMs === 0 ? 1 : 0;
  };
  const rows = registry
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ id, name, store, place, address, host, isRemoved, startFrom, startMs, backlog }) => {
      const row = [id, name === id ? '' : name, store, place, address, host, Number(isRemoved), startFrom, startMs];
      return backlog === undefined ? row : [...row, [backlog.fromMs, backlog.untilMs]];
    });
  while (JSON.stringify(rows).length > MAX_PROGRESS_LENGTH) rows.pop();
  return JSON.stringify(rows);
}

export function idOfTarget(registry: TargetRegistry, name: string): string {
  return registry.find((target) => target.name === name)?.id ?? name;
}

/** A removed target must not pass for the one that has taken its name. */
export function nameOfTarget(registry: TargetRegistry, id: string): string {
  const name = registry.find((target) => target.id === id)?.name ?? id;
  return idOfTarget(registry, name) === id ? name : `${name} (removed)`;
}

function parseJson(text = ''): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
