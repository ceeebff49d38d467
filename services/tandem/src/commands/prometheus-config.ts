import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { labelsOfTenants } from '@tandem/dedup';
import { emitYaml } from '@tandem/alertmanager/go-yaml';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { CommandExit } from '../config/command-exit.ts';
import { loadConfig } from '../config/load.ts';
import { fleetConfigs, REPLICA_NAMES } from '../prometheus-config/fleet.ts';
import { movePaths } from '../prometheus-config/move-paths.ts';
import { readBase } from '../prometheus-config/read-base.ts';
import { tenantFlag } from './tenant-flag.ts';

/** Flags of `tandem prometheus-config`. */
export interface PrometheusConfigFlags {
  readonly base: string;
  readonly shards: string;
  readonly replicas: string;
  readonly url: string;
  readonly federateUrl?: string;
  readonly output?: string;
  readonly tenant?: string;
}

const MAX_SHARDS = 1000;

/** Writes the configurations of Prometheus servers that share the targets of one. @returns 0 */
export function prometheusConfig(args: readonly string[], flags: PrometheusConfigFlags): number {
  const { dedup, ingest } = loadConfig(args).config;
  const { output } = flags;
  const tenant = tenantFlag(flags.tenant);
  const labels = labelsOfTenants(dedup)(tenant ?? ingest.default_tenant);
  const url = urlFlag('--url', flags.url);
  const configs = fleetConfigs({
    base: readBase(flags.base, labels.clusterLabel),
    shards: countFlag('--shards', flags.shards, MAX_SHARDS),
    replicas: countFlag('--replicas', flags.replicas, REPLICA_NAMES.length),
    url,
    federateUrl: flags.federateUrl === undefined ? url : urlFlag('--federate-url', flags.federateUrl),
    ...labels,
    ...(tenant === undefined ? {} : { tenant: { header: ingest.tenant_header, name: tenant } }),
  });
  if (output !== undefined) mkdirSync(output, { recursive: true });
  for (const { name, config } of configs) {
    const file = path.join(output ?? '', name);
    console.log(output === undefined ? `---\n# ${file}\n${emitYaml(config).trimEnd()}` : file);
    if (output !== undefined) writeFileSync(file, emitYaml(movePaths(config, path.dirname(flags.base), output)));
  }
  return EXIT_CODES.clean;
}

function countFlag(flag: string, text: string, most: number): number {
  const count = Number(text);
  if (Number.isInteger(count) && count >= 1 && count <= most) return count;
  throw new CommandExit(EXIT_CODES.usage, `${flag}: expected a number from 1 to ${most}, got "${text}"`);
}

function urlFlag(flag: string, text: string): string {
  if (URL.canParse(text) && /^https?:/u.test(text)) return text.replace(/\/+$/u, '');
  throw new CommandExit(EXIT_CODES.usage, `${flag}: expected an address such as http://tandem:9460, got "${text}"`);
}
