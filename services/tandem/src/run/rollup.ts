import { type RepartitionedLog, topicName } from '@tandem/log';
import { shardCountLookup } from '@tandem/records';
import { ActiveRules, createFederation, createRollup, type SeriesLayout } from '@tandem/rollup';

import { readRules, rollupSettings } from '../config/rollup-settings.ts';
import type { ReadRules } from './reload.ts';
import type { BuiltServices, ProcessOptions } from './service-parts.ts';

/** Builds the rollup service and `/federate`. @throws {CommandExit} 2 if a rule file is invalid */
export function createRollupParts(
  { config, logger, metrics }: ProcessOptions,
  log: RepartitionedLog,
): Pick<BuiltServices, 'components' | 'routes' | 'readiness'> & { readonly readRules: ReadRules } {
  const settings = rollupSettings(config);
  const rules = new ActiveRules(readRules(config, logger));
  const { federate } = config.rollup;
  const common = { log, rules, logger: logger.child({ component: 'rollup' }), metrics, now: Date.now };
  const layout = (): SeriesLayout => ({ version: log.layoutVersion, shardsOf: shardCountLookup(config.stream.spread) });
  const rollup = createRollup({ ...common, groupPrefix: config.stream.kafka.topic_prefix, settings, layout });
  const federation = createFederation({
    ...common,
    settings: {
      ...settings,
      topic: topicName(config.stream.kafka.topic_prefix, 'rollups'),
      lookbackMs: federate.lookback,
      maxSeries: federate.max_series,
      timeoutMs: federate.timeout,
      externalLabels: Object.entries(federate.external_labels).map(([name, value]) => ({ name, value })),
      tenantHeader: config.ingest.tenant_header,
      defaultTenant: config.ingest.default_tenant,
    },
  });
  return {
    components: [rollup, federation],
    routes: [federation.route],
    readiness: { rollup: () => rollup.readiness(), federation: federation.readiness },
    readRules: (changed) => {
      // The log's settings cannot be reloaded, so only the rollup section is replaced.
      const reloaded = readRules({ ...config, rollup: changed.rollup }, logger);
      return () => rules.replace(reloaded);
    },
  };
}
