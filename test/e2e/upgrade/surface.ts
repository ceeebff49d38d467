import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { configKeys } from '@tandem/runtime/config';
import { tandemSchema } from '@tandem/tandem';

import type { OldCommit } from './old-build.ts';

/** What users can rely on, such as `topic samples`, each with its properties, such as `retention 6h`. */
export type Surface = Readonly<Record<string, readonly string[]>>;

export interface Page {
  readonly path: string;
  readonly text: string;
}

type RowReader = (cells: readonly string[]) => readonly string[];

const quoted = (cell = ''): string[] => Array.from(cell.matchAll(/`([^`]+)`/g), ([, text = '']) => text);

/** The readers of the cells after the name, by the table's first heading. Descriptions and defaults may change. */
const READERS: Readonly<Record<string, RowReader>> = {
  command: ([, flags]) => quoted(flags).map((flag) => flag.replace(/<.*>/, '<value>')),
  flag: () => [],
  key: ([type = '', , , names]) => [...type.split(/\\\|| or /).map((choice) => `accepts ${choice}`), ...quoted(names)],
  request: ([services = '']) => services.split(', ').map((service) => `served by ${service}`),
  metric: ([type = '', labels]) => [type, ...quoted(labels).map((label) => `label ${label}`)],
  topic: ([, , policy = '', retention = '', size = '']) => [
    policy,
    `retention ${retention || 'none'}`,
    `up to ${size}`,
  ],
  code: () => [],
};

const GENERATED = ['cli.md', 'config.md', 'errors.md', 'http.md', 'metrics.md', 'topics.md'];

/** Only the generated pages of a checkout count, and the check fails if they are not what the code generates. */
export function referenceOf(root: string): readonly Page[] {
  return GENERATED.map((path) => ({ path, text: readFileSync(join(root, 'docs/reference', path), 'utf8') })).filter(
    ({ text }) => text.includes('Made by `npm run generate`'),
  );
}

/** Lists every key of today's schema as the released builds did. Today's reference no longer has a row for each. */
export function everyKey(): Page {
  const code = (text: string | undefined): string => (text === undefined || text === '' ? '' : `\`${text}\``);
  const rows = configKeys(tandemSchema).map(({ path, type, flag, env }) => [
    code(path),
    type.replaceAll('|', '\\|'),
    '',
    '',
    `${code(flag)} ${code(env)}`,
  ]);
  const lines = [['key'], ['---'], ...rows].map((cells) => `| ${cells.join(' | ')} |\n`);
  return { path: 'config.md', text: lines.join('') };
}

/** Reads the reference pages that a build renders from its own definitions. */
export function surfaceOf(pages: readonly Page[]): Surface {
  const surface: Record<string, readonly string[]> = {};
  for (const table of pages.flatMap(({ text }) => text.match(/(?:^\|.*\n?)+/gm) ?? [])) {
    const [[kind = ''] = [], , ...rows] = table.trim().split('\n').map(cellsOf);
    const read = READERS[kind];
    if (read === undefined) continue;
    for (const [name, ...cells] of rows) surface[`${kind} ${quoted(name).join(' ')}`] = read(cells);
  }
  return surface;
}

function cellsOf(row: string): string[] {
  return row
    .split(/(?<!\\)\|/)
    .slice(1, -1)
    .map((cell) => cell.trim());
}

/** The reference of b42d96ef gives this key the type `any`, although that build refuses every value but `false`. */
const MISLISTED: Surface = {
  'key forward.targets[].queue_config.sample_age_limit': ['accepts false'],
};

/** The changelog names each of these, with its upgrade step. They are written as {@link withdrawn} reports them. */
const REMOVED = new Set([
  'command tandem topics renew: --by-cluster',
  'key dedup.fill_new_targets',
  'key dedup.fill_up',
  'key dedup.overrides[].fill_new_targets',
  'key dedup.overrides[].fill_up',
  'key dedup.seam_window',
  'key dedup.watermark_early',
  'key forward.targets[].merge_tenants',
  'key ingest.retry_after',
  'key rollup.federate.match_limit: accepts integer',
  'metric tandem_alerts_replica_label_alerts_total',
  'metric tandem_dedup_fill_reports_overlooked_total',
  'metric tandem_dedup_fill_stale_markers_total',
  'metric tandem_dedup_fill_steps_total',
  'metric tandem_dedup_left_out_targets',
  'metric tandem_dedup_merge_held_samples',
  'metric tandem_dedup_merge_queued_targets',
  'metric tandem_dedup_plain_streams_total',
  'metric tandem_dedup_seams_catching_up',
  'metric tandem_dedup_standbys_read',
  'metric tandem_dedup_taken_back_samples_total',
  'metric tandem_dedup_target_moves_total',
  'metric tandem_dedup_unmerged_samples_total',
  'metric tandem_rollup_federated_refused_samples_total',
  'metric tandem_stream_compact_held_back',
  'metric tandem_stream_reads_compact',
  'metric tandem_stream_writes_compact',
  'metric tandem_web_open_to_pages',
]);

/** These sections of the configuration were removed with all their keys. The changelog must name each section. */
const REMOVED_SECTIONS = ['key forward.targets[].tls.', 'key rollup.alerting.alertmanagers[].tls.'];

function isRemoved(entry: string): boolean {
  return REMOVED.has(entry) || REMOVED_SECTIONS.some((section) => entry.startsWith(section));
}

/** Returns what a commit promised and still holds. The defaults that its reference lists are no promise. */
export function promisedBy(commit: OldCommit, listed: Surface): Surface {
  const amended: Surface = commit === 'b42d96ef' ? MISLISTED : {};
  return Object.fromEntries(
    Object.entries(listed)
      .filter(([name]) => !isRemoved(name))
      .map(([name, properties]) => [
        name,
        (amended[name] ?? properties).filter((property) => isPromised(property) && !isRemoved(`${name}: ${property}`)),
      ]),
  );
}

function isPromised(property: string): boolean {
  return !property.startsWith('default ');
}

/** Lists what `before` has and `after` lacks. */
export function withdrawn(before: Surface, after: Surface): string[] {
  return Object.entries(before).flatMap(([name, properties]) => {
    const kept = after[name];
    if (kept === undefined) return [name];
    return properties.filter((property) => !kept.includes(property)).map((property) => `${name}: ${property}`);
  });
}
