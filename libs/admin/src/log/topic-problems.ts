// What an operator is told about topics that are not as configured.
import {
  CONFIGURED_PARTITIONS,
  RETENTION_SIZE,
  RETENTION_TIME,
  type TopicDifference,
  type TopicMismatch,
} from '@tandem/log';
import { formatDuration } from '@tandem/runtime/config/duration';
import { formatSize } from '@tandem/runtime/config/size';

import { firstFew } from '../text/words.ts';

const UNFINISHED_RESTORE =
  'if "tandem log restore" has created them, wait for it, or run it again if it was interrupted';

/** One wrong setting is usually wrong in every topic. */
const MAX_LISTED = 3;
/** That many topics hold samples. */
const MAX_TOPICS = 4;

/** Says why Tandem cannot run on the topics, and what to do about it. */
export function describeMismatches(mismatches: readonly TopicMismatch[]): string {
  const missing = mismatches.filter(({ actual }) => actual === 'missing').map(({ topic }) => topic);
  const wrong = mismatches.filter(({ setting, actual }) => actual !== 'missing' && setting !== CONFIGURED_PARTITIONS);
  const described = wrong.map(
    ({ topic, setting, expected, actual }) => `${topic}: ${setting} is ${actual}, expected ${expected}`,
  );
  const problems = [
    ...(missing.length > 0 ? [`${firstFew(missing, MAX_LISTED)} missing: run "tandem topics create"`] : []),
    ...mismatches.filter(({ setting }) => setting === CONFIGURED_PARTITIONS).map(describeCount),
    ...(wrong.length > 0 ? [firstFew(described, MAX_LISTED, '; ')] : []),
    ...(wrong.some(lacksPartitions) ? ['add the missing partitions with "kafka-topics --alter"'] : []),
    ...(wrong.some(({ setting }) => setting !== 'partitions') ? ['"tandem topics apply" corrects the settings'] : []),
    ...(wrong.some(({ actual }) => actual === 'CreateTime') ? [UNFINISHED_RESTORE] : []),
  ];
  return problems.join('; ');
}

function describeCount({ setting, expected, actual }: TopicMismatch): string {
  return `${setting} is ${expected}, but the log uses ${actual}: set it to ${actual}, and add partitions only with "tandem topics grow"`;
}

function lacksPartitions({ setting, expected, actual }: TopicMismatch): boolean {
  return setting === 'partitions' && Number(actual) < Number(expected);
}

export interface TopicAdvice {
  readonly problem: string;
  readonly remedy: string;
}

const ON_KAFKA: Readonly<Record<TopicDifference['effect'], TopicAdvice>> = {
  weak: {
    problem: 'The failure of one broker can lose acknowledged records',
    remedy:
      'Give the topics three replicas with Kafka’s reassignment tool. "tandem topics apply" sets min.insync.replicas=2, and turns unclean elections off.',
  },
  'keeps-less': {
    problem: 'The brokers delete records earlier than configured',
    remedy:
      'Run "tandem topics apply". Until then the brokers delete undelivered samples at these limits, and forward does not warn in time.',
  },
  'keeps-more': {
    problem: 'The brokers keep more records than configured',
    remedy: 'Run "tandem topics apply --shorten". It stops if undelivered samples would go.',
  },
  'unused-partitions': {
    problem: 'Partitions were added with another tool, and stay unused',
    remedy:
      'They do no harm, and Kafka cannot remove them. To spread samples over more partitions, run "tandem topics grow".',
  },
  'more-replicas': {
    problem: 'The topics have more replicas than configured',
    remedy: 'Raise stream.kafka.replication_factor, so that new topics get as many.',
  },
  other: {
    problem: 'The brokers have other settings than Tandem gives its topics',
    remedy: '"tandem topics apply" sets them, unless the provider has fixed them.',
  },
};

/** Only the retention can differ there. */
const ON_EMBEDDED: TopicAdvice = {
  problem: 'The log has another retention than this configuration',
  remedy: 'It takes the configured one when Tandem starts. A smaller size removes undelivered samples too.',
};

/** Names every difference that Tandem can run with, together with those that have the same remedy. */
export function describeDifferences(
  differences: readonly TopicDifference[],
  driver: 'embedded' | 'kafka',
): readonly TopicAdvice[] {
  const adviceOf = ({ effect }: TopicDifference): TopicAdvice => (driver === 'kafka' ? ON_KAFKA[effect] : ON_EMBEDDED);
  return Array.from(new Set(differences.map(adviceOf)), (advice) => {
    const alike = differences.filter((difference) => adviceOf(difference) === advice);
    return { problem: `${advice.problem}: ${listValues(alike)}.`, remedy: advice.remedy };
  });
}

function listValues(differences: readonly TopicDifference[]): string {
  const topicsOf = Map.groupBy(
    differences,
    ({ setting, expected, actual }) =>
      `${setting} is ${formatValue(setting, actual)} instead of ${formatValue(setting, expected)}`,
  );
  const listTopics = (alike: readonly TopicDifference[]): string =>
    firstFew(
      alike.map(({ topic }) => topic),
      MAX_TOPICS,
    );
  return Array.from(topicsOf, ([values, alike]) => `${values} in ${listTopics(alike)}`).join('; ');
}

/** Writes a limit as the configuration does. Other values stay as Kafka has them. */
export function formatValue(setting: string, value: string): string {
  if (setting !== RETENTION_TIME && setting !== RETENTION_SIZE) return value;
  if (Number(value) < 0) return 'unlimited';
  return setting === RETENTION_TIME ? formatDuration(Number(value)) : formatSize(Number(value));
}
