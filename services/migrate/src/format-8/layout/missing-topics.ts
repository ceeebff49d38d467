import { LogError, type TopicId, topicSettings, type TopicSettings } from '@tandem/log';
import { hasRollups } from '@tandem/rollup/setup';
import { topicOptions } from '@tandem/topics/setup';

import type { MigrationContext } from '../../step/step.ts';

/**
 * Creates the topics that an earlier release did not have. On Kafka, the rights may leave out those that the
 * configuration has no use for. A denial of any other one ends the migration, which would miss that topic's state.
 *
 * @throws {LogError}
 */
export async function createMissingTopics(context: MigrationContext): Promise<void> {
  const { config, topic, report } = context;
  const unused: readonly TopicId[] = [
    'instances',
    ...(hasRollups(config) ? [] : (['windows', 'window-index'] as const)),
    ...(config.forward.targets.some(({ aggregate }) => aggregate.length > 0)
      ? []
      : (['aggregates', 'aggregate-forms'] as const)),
  ];
  for (const settings of topicSettings(topicOptions(config))) {
    try {
      await createIfMissing(context, settings);
    } catch (error) {
      const isDenied = error instanceof LogError && error.reason === 'misconfigured';
      if (!isDenied || !unused.some((id) => topic(id) === settings.name)) throw error;
      report(`left out ${settings.name}: ${error.message}`);
    }
  }
}

async function createIfMissing({ log, report }: MigrationContext, settings: TopicSettings): Promise<void> {
  if ((await log.checkTopics([settings])).every(({ actual }) => actual !== 'missing')) return;
  await log.createTopics([settings]);
  report(`created the topic ${settings.name}`);
}
