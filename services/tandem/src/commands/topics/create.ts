import { describeMismatches, WEAK } from '@tandem/admin/log/topic-problems';
import { type TopicMismatch, topicSettings } from '@tandem/log';
import { createLogger } from '@tandem/runtime/telemetry';

import { loadConfig } from '../../setup/config/load.ts';
import { openLog, topicOptions } from '../../setup/log/drivers.ts';

/** Creates missing topics and checks all of them. Returns 1 if a setting is wrong. */
export async function createTopics(argv: readonly string[]): Promise<number> {
  const { config } = loadConfig(argv);
  const logger = createLogger({ level: 'warn', format: config.log.format });
  const log = await openLog(config, logger);
  try {
    const topics = topicSettings(topicOptions(config));
    for (const { topic, outcome } of await log.createTopics(topics)) console.log(`${outcome.padEnd(8)}${topic}`);
    const weak: TopicMismatch[] = [];
    const mismatches = await log.checkTopics(topics, (setting) => weak.push(setting));
    if (weak.length > 0) console.error(`${WEAK.problem}: ${describeMismatches(weak)}. ${WEAK.remedy}`);
    for (const { topic, setting, expected, actual } of mismatches) {
      console.error(`${topic}: ${setting} is ${actual}, expected ${expected}`);
    }
    return mismatches.length === 0 ? 0 : 1;
  } finally {
    await log.close();
  }
}
