import path from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import type { Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { labelsOfTenants } from '@tandem/dedup';
import { emitYaml } from '@tandem/go/yaml';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import type { CommandsConfig } from '../config.ts';
import { movePaths, readBase } from '../prometheus-config/base-file.ts';
import { fleetConfigs, REPLICA_NAMES } from '../prometheus-config/fleet.ts';
import { writeLike } from '../prometheus-config/write-like.ts';
import type { PROMETHEUS_CONFIG } from './parameters.ts';

const MAX_SHARDS = 1000;

/** Runs `tandem prometheus-config`, which turns one configuration into those of a sharded, replicated fleet. */
export function prometheusConfig(flags: Arguments<typeof PROMETHEUS_CONFIG>, host: Host<CommandsConfig>): number {
  const { dedup, ingest } = host.config();
  const { output, tenant } = flags;
  const labels = labelsOfTenants(dedup)(tenant ?? ingest.default_tenant);
  const url = urlFlag('--url', flags.url);
  const configs = fleetConfigs({
    base: readBase(flags.base, labels.clusterLabel),
    shards: boundedCountFlag('--shards', flags.shards, MAX_SHARDS),
    replicas: boundedCountFlag('--replicas', flags.replicas, REPLICA_NAMES.length),
    url,
    federateUrl: flags.federateUrl === undefined ? url : urlFlag('--federate-url', flags.federateUrl),
    ...labels,
    ...(tenant === undefined ? {} : { tenant: { header: ingest.tenant_header, name: tenant } }),
  });
  if (output !== undefined) {
    const from = path.dirname(flags.base);
    const texts = new Map(configs.map(({ name, config }) => [name, emitYaml(movePaths(config, from, output))]));
    writeLike(flags.base, output, texts);
  }
  for (const { name, config } of configs) {
    const file = path.join(output ?? '', name);
    console.log(output === undefined ? `---\n# ${file}\n${emitYaml(config).trimEnd()}` : file);
  }
  return EXIT_CODES.clean;
}

function boundedCountFlag(flag: string, text: string, max: number): number {
  const count = Number(text);
  if (Number.isInteger(count) && count >= 1 && count <= max) return count;
  throw CommandExit.usage(`${flag}: expected a number from 1 to ${max}, got "${text}"`);
}

function urlFlag(flag: string, text: string): string {
  if (URL.canParse(text) && /^https?:/u.test(text)) return text.replace(/\/+$/u, '');
  throw CommandExit.usage(`${flag}: expected an address such as http://tandem:9460, got "${text}"`);
}
