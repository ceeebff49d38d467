import { type RecordReader, topicName } from '@tandem/log';
import type { RuleSet } from '@tandem/records';
import { createLogger } from '@tandem/runtime/telemetry';

import { StoredSets } from '../../rule-sets/stored-sets.ts';
import { hasRuleSets, type RollupConfig } from '../../setup/rollup-config.ts';

/** Returns the rule sets that run for a tenant, the shared ones first. */
export async function setsFor(
  tenant: string,
  { log, config }: { readonly log: RecordReader; readonly config: RollupConfig },
  signal: AbortSignal,
): Promise<readonly RuleSet[]> {
  if (!hasRuleSets(config.rollup)) return [];
  const topic = topicName(config.stream.kafka.topic_prefix, 'rule-sets');
  const logger = createLogger({ level: 'warn', format: config.log.format });
  const all = await new StoredSets({ log, topic, logger }).load(signal);
  return [null, tenant].flatMap((owner) => all.filter((set) => set.tenant === owner));
}
