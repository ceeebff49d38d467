import type { Host } from '@tandem/admin/operation/operation';
import type { Log } from '@tandem/log';
import type { KafkaLog } from '@tandem/log/kafka';
import type { RuleConfig } from '@tandem/rule-sources/config';
import type { Logger } from '@tandem/runtime/telemetry';

import type { TopicsConfig } from '../config.ts';

/** A configuration, and the drivers of the log that it names. They apply no layout. */
export interface Drivers {
  readonly config: TopicsConfig & RuleConfig;
  readonly logger: Logger;
  /** Opens the configured driver, which creates an embedded log if there is none. */
  readonly open: () => Promise<Log>;
  readonly openKafka: () => Promise<KafkaLog>;
}

export interface TopicsHost extends Host<TopicsConfig> {
  /** @throws {CommandExit} 2 if the configuration is invalid */
  drivers(): Drivers;
}
