import type { CommandAccess, Host } from '@tandem/admin/command/host';
import type { Report } from '@tandem/admin/terminal/output';
import type { RepartitionedLog } from '@tandem/log';

import type { PairsConfig } from '../config.ts';
import { haTopics, type HaTopics } from '../topics.ts';

type Work<T> = (log: RepartitionedLog, topics: HaTopics, config: PairsConfig) => Promise<T>;

export function withLog<T>(
  host: Host<PairsConfig>,
  argv: readonly string[],
  work: Work<T>,
  access?: CommandAccess,
): Promise<T> {
  return host.withLog(argv, (log, config) => work(log, haTopics(config.stream.kafka.topic_prefix), config), access);
}

export function reportFromLog(host: Host<PairsConfig>, argv: readonly string[], work: Work<Report>): Promise<number> {
  return host.report(argv, (log, config) => work(log, haTopics(config.stream.kafka.topic_prefix), config));
}
