import { formatMatchers, type Silence, SilenceTable } from '@tandem/alertmanager';
import type { LogRecord } from '@tandem/log';
import { describeError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import type { Dispatcher } from '../dispatch/dispatcher.ts';
import { FollowedTopic } from '../log/topic-tail.ts';
import { LogClock } from '../members/log-clock.ts';
import { Membership } from '../members/membership.ts';
import { INTAKE_METRICS } from '../metrics/alerts.ts';
import { NotificationTopic, type NotificationTopicOptions } from '../nflog/notification-topic.ts';
import { type SilenceAction, SilenceTopic } from '../silences/silence-topic.ts';
import { AlertCodec } from '../state/alert-codec.ts';
import { AlertsState } from '../state/alerts-state.ts';
import { AlertsWriter } from '../state/alerts-writer.ts';
import { type AlertsOptions, resolveTiming } from './options.ts';

/** Group keys are truncated to this length in log lines. */
const MAX_LOGGED_KEY = 500;

/** The state that an instance replicates through the log, with the readers and writers of its four topics. */
export interface Stores {
  readonly clock: LogClock;
  readonly state: AlertsState;
  readonly alertsTopic: FollowedTopic;
  readonly writer: AlertsWriter;
  readonly membership: Membership;
  readonly membersTopic: FollowedTopic;
  readonly silences: SilenceTopic;
  readonly silencesTopic: FollowedTopic;
  readonly nflog: NotificationTopic;
}

/**
 * Connects each store to its topic. Nothing is read until the topics are followed.
 *
 * @param signal stops all reading and writing
 * @param dispatcher returns the active dispatcher, if there is one yet
 */
export function createStores(
  options: AlertsOptions,
  signal: AbortSignal,
  dispatcher: () => Dispatcher | undefined,
): Stores {
  const { log, topics, settings, logger, newId } = options;
  const { name, address, version } = options.instance;
  const { cluster } = settings;
  const { logTimeoutMs, retryMs, memberTimeoutMs } = resolveTiming(options);
  const { logErrors, unreadable, dropped, droppedEntries } = options.metrics.instruments(INTAKE_METRICS);
  const clock = new LogClock(options.clock);

  const common = { cluster, clock, reader: log, appender: log, timeoutMs: logTimeoutMs, retryMs, signal };
  const reporting = (topic: string): Pick<NotificationTopicOptions, 'topic' | 'onError' | 'onUnreadable'> => ({
    topic,
    onError: (error) => {
      logErrors.inc({ topic });
      logger.warn({ topic, error: describeError(error) }, 'cannot use the log, trying again');
    },
    onUnreadable: ({ offset }, problem) => {
      unreadable.inc({ topic });
      logger.error({ topic, offset, problem }, 'skipped an unreadable record');
    },
  });
  const follow = (topic: string, apply: (record: LogRecord) => void): FollowedTopic =>
    new FollowedTopic({ ...common, ...reporting(topic), apply });

  const silences: SilenceTopic = new SilenceTopic({
    ...common,
    ...settings,
    ...reporting(topics.silences),
    table: new SilenceTable(),
    tail: () => silencesTopic.opened(),
    newId,
    onChanged: (change, silence) => {
      if (settings.logSilences) logSilence(logger, change, silence);
    },
  });
  const silencesTopic = follow(topics.silences, (record) => silences.apply(record));

  const state = new AlertsState(name, silences.table, settings.perAlertnameLimit, () =>
    dropped.inc({ reason: 'late-copy' }),
  );
  const codec = new AlertCodec(cluster, name);
  const writer: AlertsWriter = new AlertsWriter({
    ...common,
    ...reporting(topics.alerts),
    state,
    codec,
    tail: () => alertsTopic.opened(),
  });
  const alertsTopic = follow(topics.alerts, (record) => {
    const decoded = codec.decode(record);
    if (decoded === undefined) return;
    if (decoded.kind === 'unreadable') {
      reporting(topics.alerts).onUnreadable(record, decoded.problem);
    } else {
      const changes = state.apply(decoded, record.timestampMs);
      dispatcher()?.updateTimers(changes);
    }
    if (state.outbox.size > 0) void writer.flush();
  });

  const membership = new Membership(
    {
      ...common,
      ...reporting(topics.members),
      own: { name, address, version, life: newId() },
      apiUrl: options.instance.apiUrl,
      startedAtMs: options.clock.now(),
      memberTimeoutMs,
      clock: options.clock,
      logClock: clock,
    },
    options.hash,
  );
  const membersTopic = follow(topics.members, (record) => {
    if (membership.apply(record)) dispatcher()?.ownersChanged();
  });

  const nflog = new NotificationTopic({
    ...common,
    ...reporting(topics.nflog),
    onTooLarge: ({ groupKey, receiver }) => {
      droppedEntries.inc({ reason: 'too-large' });
      const group = groupKey.slice(0, MAX_LOGGED_KEY);
      logger.error({ group, receiver }, 'notification is too large to record, other instances may repeat it');
    },
  });

  return { clock, state, alertsTopic, writer, membership, membersTopic, silences, silencesTopic, nflog };
}

/** Logs a silence change with Alertmanager's message and field names, so that existing log searches work. */
function logSilence(logger: Logger, change: SilenceAction, silence: Silence): void {
  const { id, createdBy, comment, startsAtMs, endsAtMs, matcherSets } = silence;
  const [StartsAt, EndsAt] = [startsAtMs, endsAtMs].map((ms) => new Date(ms).toISOString());
  const Matchers = matcherSets.map(formatMatchers).join(' or ');
  logger.info({ Id: id, CreatedBy: createdBy, Comment: comment, StartsAt, EndsAt, Matchers }, `${change} silence`);
}
