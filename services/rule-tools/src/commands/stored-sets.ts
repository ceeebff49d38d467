import { type RecordReader, topicName } from '@tandem/log';
import type { RuleSet } from '@tandem/records';
import type { RollupConfig } from '@tandem/rollup/setup';
import { hasRuleSets, StoredSets } from '@tandem/rule-sources';
import { createLogger } from '@tandem/runtime/telemetry';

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
