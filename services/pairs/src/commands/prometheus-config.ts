import path from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import type { Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { labelsOfTenants } from '@tandem/dedup';
import { type Emitted, emitYaml } from '@tandem/go/yaml';
import { formatProblem, parseSelector } from '@tandem/promql/syntax';
import type { HaLabels } from '@tandem/remote-write';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import type { CommandsConfig } from '../config.ts';
import { movePaths, readBase } from '../prometheus-config/base-file.ts';
import { fleetConfigs, REPLICA_NAMES } from '../prometheus-config/fleet.ts';
import {
  entriesOf,
  federateUrlOf,
  headerOf,
  isForTandem,
  urlInBase,
  urlOfEntry,
} from '../prometheus-config/tandem-entry.ts';
import { writeLike } from '../prometheus-config/write-like.ts';
import type { PROMETHEUS_CONFIG } from './parameters.ts';

const MAX_SHARDS = 1000;
const DEFAULT_URL = 'http://localhost:9460';
const ALL_SERIES = '{__name__=~".+"}';

/** Runs `tandem prometheus-config`, which turns one configuration into those of a sharded, replicated fleet. */
export function prometheusConfig(flags: Arguments<typeof PROMETHEUS_CONFIG>, host: Host<CommandsConfig>): number {
  const { dedup, ingest } = host.config();
  const { output, tenant } = flags;
  const givenUrl = flags.url === undefined ? undefined : urlFlag('--url', flags.url);
  const urlFor = (base: Emitted): string => givenUrl ?? urlInBase(base) ?? DEFAULT_URL;
  const labelsFor = (base: Emitted): HaLabels => {
    const entry = entriesOf(base).find((each) => isForTandem(each, urlFor(base)));
    return labelsOfTenants(dedup)(tenant ?? (headerOf(entry, ingest.tenant_header) || ingest.default_tenant));
  };
  const base = readBase(flags.base, (read) => labelsFor(read).clusterLabel);
  const url = urlFor(base);
  const federateUrl =
    flags.federateUrl === undefined ? federateUrlOf(url) : urlFlag('--federate-url', flags.federateUrl);
  const configs = fleetConfigs({
    base,
    shards: boundedCountFlag('--shards', flags.shards, MAX_SHARDS),
    replicas: boundedCountFlag('--replicas', flags.replicas, REPLICA_NAMES.length),
    url,
    federateUrl,
    match: flags.match.length === 0 ? [ALL_SERIES] : flags.match.map(selectorFlag),
    ...labelsFor(base),
    ...(tenant === undefined ? {} : { tenant: { header: ingest.tenant_header, name: tenant } }),
  });
  for (const entry of entriesOf(base).filter((each) => !isForTandem(each, url))) {
    const other = urlOfEntry(entry)?.origin ?? 'another address';
    console.error(`warning: every replica keeps the remote_write to ${other}. If that is Tandem, name it with --url.`);
  }
  if (flags.federateUrl === undefined && federateUrl !== url)
    console.error(
      `Ingest has no /federate, so the global server scrapes ${federateUrl}. Change that with --federate-url.`,
    );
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

function selectorFlag(text: string): string {
  const parsed = parseSelector(text);
  if (parsed.ok) return text;
  throw CommandExit.usage(`--match: ${formatProblem(text, parsed.problem)}`);
}
