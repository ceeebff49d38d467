// The partition that evaluates a group, its primary, follows from a hash of the rule file's path. The path of a
// temporary folder is random, so a seed repeats its run only with file names that make up for that.
import { join } from 'node:path';

import { fingerprintOf, LabelHasher } from '@tandem/prometheus/series';

import type { RuleFile } from './rules.ts';

const PARTITIONS = 3;
const LABEL = 'home';
const DIGITS = 9;
const ZERO = 0x30;

/**
 * Returns a path in a folder, such as `rules.yml.000000017`, at which a file's groups get the same primaries for a seed.
 *
 * @param versions all versions of the rules in the run, because a file keeps its path when a group is renamed
 */
export function pathOf({ name }: RuleFile, versions: readonly RuleFile[], folder: string, seed: number): string {
  const groups = versions.filter((version) => version.name === name).flatMap((version) => version.groups);
  const groupNames = [...new Set(groups.map((group) => group.name))];
  const wanted = placementOf(`${seed}/${name}`, groupNames);
  const stem = join(folder, `${name}.`);
  const tries = groupNames.map((group) => ({
    hash: hasherOf(stem, group),
    partition: hashOf(`${seed}/${name}`, group) % PARTITIONS,
  }));
  for (let suffix = 0; ; suffix++) {
    if (!tries.every(({ hash, partition }) => hash(suffix) % PARTITIONS === partition)) continue;
    const path = stem + String(suffix).padStart(DIGITS, '0');
    if (placementOf(path, groupNames) === wanted) return path;
  }
}

/** Returns {@link hashOf} for the paths with one stem. Seven groups take millions of tries, so it builds no strings. */
function hasherOf(stem: string, group: string): (suffix: number) => number {
  const bytes = Buffer.from(`${LABEL}${stem}${'0'.repeat(DIGITS)};${group}`);
  const digitsFrom = Buffer.byteLength(LABEL + stem);
  const hasher = new LabelHasher(new DataView(bytes.buffer, bytes.byteOffset, bytes.length));
  return (suffix) => {
    for (let at = DIGITS - 1, rest = suffix; at >= 0; at--, rest = (rest / 10) | 0)
      bytes[digitsFrom + at] = ZERO + (rest % 10);
    hasher.hash(0, LABEL.length, LABEL.length, bytes.length);
    return hasher.low >>> 0;
  };
}

/** Groups that read each other share the lowest of their hashes, so the order counts as well as the partitions. */
function placementOf(path: string, groupNames: readonly string[]): string {
  return groupNames
    .map((name) => ({ name, hash: hashOf(path, name) }))
    .sort((x, y) => x.hash - y.hash)
    .map(({ name, hash }) => `${name} on ${hash % PARTITIONS}`)
    .join();
}

function hashOf(path: string, group: string): number {
  return fingerprintOf([{ name: LABEL, value: `${path};${group}` }]).low >>> 0;
}
