// A version of the rule files, as the log has it (see "Rule files in the log" in rollup's SPEC.md).
import { createHash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';

import { describeError } from '@tandem/runtime/errors';
import { z } from 'zod';

import { isAlerting } from '../config/alerting.ts';
import type { RuleConfig } from '../config/rule-config.ts';
import { STORED_NAMES } from '../config/names-schema.ts';

const MAX_UNPACKED_BYTES = 256 * 1024 * 1024;

const TEXTS = z.array(z.string()).readonly();

/** The keys of `rollup` that decide which groups the files yield. */
const KEYS = z.object({
  rule_files: TEXTS,
  stream_aggregation_files: TEXTS,
  per_cluster: z.object({ files: TEXTS, groups: TEXTS }),
  alerting: z.object({ enabled: z.boolean() }),
  evaluation_interval: z.number(),
  evaluation_offset: z.enum(['none', 'prometheus']),
  query_offset: z.number(),
  max_window: z.number(),
  unsupported: z.enum(['refuse', 'skip']),
});

const FILES_VERSION = z.object({
  keys: KEYS,
  /** The files that each pattern has matched. */
  files: z.array(z.tuple([z.string(), TEXTS])),
  /** By path. */
  texts: z.array(z.tuple([z.string(), z.string()])),
  longWindowProblem: z.string().optional(),
  storedNames: STORED_NAMES,
});

export type FilesVersion = z.infer<typeof FILES_VERSION>;

type ReadConfig = RuleConfig & Required<Pick<RuleConfig, 'seen'>>;

/** @param config one with which rules have been read */
export function filesVersionOf(config: ReadConfig, longWindowProblem: string | undefined): FilesVersion {
  const { rollup, seen } = config;
  return {
    keys: KEYS.parse({ ...rollup, alerting: { enabled: isAlerting(config) } }),
    files: Array.from(seen.files),
    texts: Array.from(seen.texts),
    ...(longWindowProblem !== undefined && { longWindowProblem }),
    storedNames: {},
  };
}

/** Returns a configuration that yields the rules of a version, and reads no file. */
export function withFilesVersion(config: RuleConfig, { keys, files, texts, storedNames }: FilesVersion): ReadConfig {
  const alerting = { ...config.rollup.alerting, ...keys.alerting };
  const seen = { files: new Map(files), texts: new Map(texts) };
  return { ...config, rollup: { ...config.rollup, ...keys, alerting }, seen, storedNames };
}

/** Two versions have the same hash if they differ only in where their files are. */
export function contentHashOf({ keys, files, texts }: FilesVersion): string {
  const matches = new Map(files);
  const byPath = new Map(texts);
  const textsOf = (patterns: readonly string[]): unknown =>
    Array.from(new Set(patterns.flatMap((pattern) => matches.get(pattern) ?? [])), (path) => byPath.get(path));
  return hashOf({
    ...keys,
    rule_files: textsOf(keys.rule_files),
    stream_aggregation_files: textsOf(keys.stream_aggregation_files),
    per_cluster: { ...keys.per_cluster, files: textsOf(keys.per_cluster.files) },
  });
}

/** It covers all that an instance has read, including the paths. */
export function versionIdOf({ keys, files, texts, longWindowProblem }: FilesVersion): string {
  return hashOf([keys, files, texts, longWindowProblem]);
}

function hashOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12);
}

export function encodeFilesVersion(version: FilesVersion): Uint8Array {
  return gzipSync(JSON.stringify(version));
}

/** Returns the problem if the value cannot be read. */
export function decodeFilesVersion(value: Uint8Array): FilesVersion | string {
  try {
    return FILES_VERSION.parse(JSON.parse(gunzipSync(value, { maxOutputLength: MAX_UNPACKED_BYTES }).toString()));
  } catch (error) {
    return describeError(error);
  }
}
