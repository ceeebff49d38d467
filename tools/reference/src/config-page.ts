import { type ConfigKey, configKeys } from '@tandem/runtime/config';
import { tandemSchema } from '@tandem/tandem';

import { code, type Page, page, table } from './markdown.ts';
import { takeSharedBlocks } from './shared-blocks.ts';

/** The keys that most installations need, in the order in which they come to them. */
const MOST_USED = [
  ...['name', 'url', 'basic_auth.username', 'basic_auth.password_file'].map((key) => `forward.targets[].${key}`),
  ...['tenant_header', 'write_relabel_configs'].map((key) => `forward.targets[].${key}`),
  ...['labels', 'cluster_label', 'replica_label', 'failover_timeout'].map((key) => `dedup.${key}`),
  ...['listen_address', 'external_url', 'allowed_hosts', 'allowed_origins', 'config_file'].map((key) => `web.${key}`),
  'storage.path',
  'storage.max_size',
  'stream.samples_retention_time',
  'log.level',
  'reload.poll_interval',
  ...['rule_files', 'alerting.alertmanagers'].map((key) => `rollup.${key}`),
  'alerts.config_file',
  'ingest.max_series_per_cluster',
  'stream.driver',
  'stream.kafka.brokers',
  'lease.driver',
  'lease.redis.url',
];

const COLUMNS = ['key', 'type', 'default', 'description'];

export function configPage(): Page {
  const keys = configKeys(tandemSchema);
  const mostUsed = MOST_USED.map((wanted) => {
    const key = keys.find(({ path }) => path === wanted);
    if (key === undefined) throw new Error(`cannot list ${wanted} as most used: there is no such key`);
    return key;
  });
  const { blocks, rest } = takeSharedBlocks(keys);
  const advanced = rest.filter((key) => !mostUsed.includes(key));
  return page('config', 'Configuration', [
    'Tandem reads the file in `--config.file`, or `tandem.yaml` in the working directory if it exists. Flags override\n' +
      'environment variables, which override the file. Lists are comma-separated in flags and variables.\n' +
      '`${NAME}` in a value in the file expands to that environment variable, except in the text of relabeling rules.\n' +
      'Unknown keys are rejected. Paths in the file are\n' +
      'relative to the file, and so is the default `storage.path`. Paths in flags and variables are relative to the\n' +
      'working directory.\n',
    '## Most used\n',
    keyTable(mostUsed),
    '## Advanced\n',
    'Keys that several sections have in common are under [shared blocks](#shared-blocks).\n',
    ...[...new Set(advanced.map(sectionOf))].flatMap((section) => [
      `### ${code(section)}\n`,
      keyTable(advanced.filter((key) => sectionOf(key) === section)),
    ]),
    '## Shared blocks\n',
    'Outside a list or a map, these keys have a flag and a variable like any other, such as\n' +
      '`--lease.redis.tls.ca-file` and `TANDEM_LEASE_REDIS_TLS_CA_FILE`.\n',
    ...blocks.flatMap(({ title, prefixes, keys: shared }) => [
      `### ${title}\n`,
      `These keys go under:\n\n${prefixes.map((prefix) => `- ${code(prefix)}\n`).join('')}`,
      table(COLUMNS, shared.map(cellsOf)),
    ]),
  ]);
}

function sectionOf({ path }: ConfigKey): string {
  return path.replace(/\..*/u, '');
}

function keyTable(keys: readonly ConfigKey[]): string {
  const rows = keys.map((key) => [
    ...cellsOf(key),
    key.flag === undefined ? 'file only' : `${code(key.flag)} ${code(key.env)}`,
  ]);
  return table([...COLUMNS, 'flag and variable'], rows);
}

function cellsOf(key: ConfigKey): readonly string[] {
  return [code(key.path), key.type, key.required ? 'required' : code(key.default), key.description];
}
