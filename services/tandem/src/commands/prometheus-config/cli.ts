import type { TandemCommand } from '@tandem/admin/command/tandem-command';

const PROMETHEUS_CONFIG_NOTE =
  'The base configures a single server for all targets, and needs the external label named by dedup.cluster_label. ' +
  'Its targets are divided among the shards by hash. Each replica writes to Tandem and drops its replica label from ' +
  'alerts. An extra file configures a global Prometheus that scrapes the recorded series from /federate. With ' +
  '--tenant, that server must be version 2.55 or newer to send the tenant header.';

export function addPrometheusConfigCommand(program: TandemCommand): void {
  program
    .command('prometheus-config')
    .description('generate configurations for sharded, replicated Prometheus servers')
    .example('tandem prometheus-config --base=prometheus.yml --shards=3 --output=fleet/')
    .requiredOption('--base <file>', 'prometheus.yml to start from')
    .option('--shards <number>', 'number of shards to divide the targets among', '1')
    .option('--replicas <number>', 'number of servers per shard', '2')
    .option('--output <folder>', 'directory for the files (default: print them)')
    .option('--tenant <tenant>', 'tenant of the servers, which selects the tenant header and label names')
    .option('--url <url>', 'base URL of Tandem for remote write', 'http://localhost:9460')
    .option('--federate-url <url>', 'base URL of Tandem for /federate (default: --url)')
    .note(PROMETHEUS_CONFIG_NOTE)
    .configured()
    .runs(async () => (await import('./command.ts')).prometheusConfig);
}
