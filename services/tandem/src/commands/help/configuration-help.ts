import { CommandExit } from '@tandem/admin/command-exit';
import { formatExamples, helpWidth, wrapText } from '@tandem/admin/terminal/help-text';
import { type ConfigKey, configKeys } from '@tandem/runtime/config';

import { type TandemConfig, tandemSchema } from '../../setup/config/schema.ts';

export const SECTIONS: Readonly<Record<keyof TandemConfig, string>> = {
  web: 'the address to listen on, TLS and users',
  log: 'level and format of log messages',
  reload: 'reloading files when they change',
  process: 'the number of threads',
  storage: 'the folder of the embedded log',
  stream: 'the log: embedded or Kafka, partitions and retention',
  lease: 'the lease store: embedded or Redis',
  ingest: 'tenants, and the limits of remote-write requests',
  dedup: 'cluster and replica labels, failovers and filling',
  rollup: 'recording rules, stream aggregation and /federate',
  forward: 'the stores that receive the stream',
  alerts: 'the Alertmanager replacement',
  console: 'how the web console reaches the alerts service',
};

const SOURCES =
  'Flags override environment variables, which override the file: the one in --config.file, or tandem.yaml in the ' +
  'working directory. The key dedup.failover_timeout is the flag --dedup.failover-timeout and the variable ' +
  'TANDEM_DEDUP_FAILOVER_TIMEOUT. "tandem check config --print" shows the result.';

/**
 * Lists the sections, or the keys in one. The name may be written as a key or as a flag.
 *
 * @throws {CommandExit} 2 if no key has this name or begins with it
 */
export function configurationHelp(name: string | undefined): string {
  if (name === undefined) return overview();
  const prefix = name.replaceAll('-', '_');
  const isNamed = ({ path }: ConfigKey): boolean =>
    [path, path.replaceAll('[]', '')].some((spelling) => `${spelling}.`.startsWith(`${prefix}.`));
  const keys = configKeys(tandemSchema).filter(isNamed);
  if (keys.length > 0) return keys.flatMap(describeKey).join('\n');
  const hint = `the sections are ${Object.keys(SECTIONS).join(', ')}`;
  throw CommandExit.usage(`unknown section or key ${JSON.stringify(name)}: ${hint}`);
}

function overview(): string {
  return [
    formatExamples(['tandem help configuration dedup', 'tandem help configuration stream.kafka.tls']),
    '',
    'Sections:',
    ...Object.entries(SECTIONS).map(([section, about]) => `  ${section.padEnd(9)}${about}`),
    '',
    ...wrapText(SOURCES, helpWidth()),
  ].join('\n');
}

function describeKey({ path, type, default: value, required, description, flag, env = '' }: ConfigKey): string[] {
  const indented = (text: string): string[] => wrapText(text, helpWidth() - 4).map((line) => `    ${line}`);
  const fallback = required ? ' (required)' : value === undefined ? '' : ` (default: ${value === '' ? '""' : value})`;
  // A list of choices needs spaces to be wrapped at.
  const choices = type.length > helpWidth() - 2 ? type.replaceAll('|', ' | ') : type;
  return [
    ...wrapText(`${path} <${choices}>${fallback}`, helpWidth()),
    ...indented(description),
    ...indented(flag === undefined ? 'Only in the file.' : `${flag}, ${env}`),
  ];
}
