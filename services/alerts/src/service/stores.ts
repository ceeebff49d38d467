import { acknowledgementOf, type ConditionalLabelDrop, formatMatchers, type Silence } from '@tandem/alertmanager';
import { describeError } from '@tandem/runtime/errors';
import { Supervisor } from '@tandem/runtime/lifecycle';
import { MemoryBudget, OverBudgetReport } from '@tandem/runtime/memory';
import { type Logger, throttleLogger } from '@tandem/runtime/telemetry';

import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { Routing } from '../dispatch/routing.ts';
import { EpisodeRecorder } from '../history/episode-recorder.ts';
import type { SnapshotFile } from '../import/snapshot-directory.ts';
import { FollowedTopic, type TopicOptions } from '../log/followed-topic.ts';
import { Hearing } from '../members/hearing.ts';
import { LogClock } from '../members/log-clock.ts';
import { Membership } from '../members/membership.ts';
import { INTAKE_METRICS } from '../metrics/alerts.ts';
import { NotificationTopic } from '../nflog/notification-topic.ts';
import { type SilenceAction, SilenceTopic } from '../silences/silence-topic.ts';
import { AlertsRoom, RULES_SOURCE } from '../state/alerts-room.ts';
import { AlertsState } from '../state/alerts-state.ts';
import { AlertsWriter } from '../state/alerts-writer.ts';
import { ReadBackCodec } from '../state/read-back-codec.ts';
import { AcknowledgementEnds } from './acknowledgement-ends.ts';
import { type AlertsOptions, DEFAULT_HEARTBEAT_MS } from './options.ts';
import { Saver } from './saver.ts';

const MISSED_HEARTBEATS = 6;
const LOG_TIMEOUT_MS = 3000;
/** Interval between retries while the log is unavailable. */
const RETRY_MS = 1000;
/** Group keys are truncated to this length in log lines. */
const MAX_LOGGED_KEY = 500;

/** The state that an instance replicates through the log, with the readers and writers of its four topics. */
export interface Stores {
  readonly clock: LogClock;
  readonly supervisor: Supervisor;
  readonly state: AlertsState;
  readonly room: AlertsRoom;
  readonly alertsTopic: FollowedTopic;
  readonly writer: AlertsWriter;
  readonly membership: Membership;
  readonly hearing: Hearing;
  readonly silences: SilenceTopic;
  readonly nflog: NotificationTopic;
  readonly recorder: EpisodeRecorder;
  readonly acknowledgementEnds: AcknowledgementEnds;
  readonly savers: Readonly<Record<SnapshotFile, Saver>>;
}

/** What changes while the service runs. */
export interface Running {
  readonly routing: () => Routing;
  /** There is none while the log is loading. */
  readonly dispatcher: () => Dispatcher | undefined;
  readonly dropBeside: () => readonly ConditionalLabelDrop[];
  readonly isLoaded: () => boolean;
  /** Aborts when the first dispatcher starts. */
  readonly ready: AbortSignal;
}

/**
 * Connects each store to its topic. Nothing is read until the topics are followed.
 *
 * @param signal stops all reading and writing
 */
export function createStores(
  options: AlertsOptions,
  signal: AbortSignal,
  { dispatcher, isLoaded }: Pick<Running, 'dispatcher' | 'isLoaded'>,
): Stores {
  const { log, topics, settings, logger, newId, localCopy } = options;
  const { name, address, version } = options.instance;
  const { cluster } = settings;

  const { logErrors, unreadable, dropped, droppedEntries, copyErrors } = options.metrics.instruments(INTAKE_METRICS);
  const clock = new LogClock(options.clock);
  const supervisor = new Supervisor({ logger, metrics: options.metrics, clock });

  const on = (topic: string): TopicOptions => ({
    topic,
    cluster,
    clock,
    signal,
    reader: log,
    appender: log,
    timeoutMs: LOG_TIMEOUT_MS,
    retryMs: RETRY_MS,
    supervisor,
    onReadError: () => logErrors.inc({ topic }),
    onError: (error) => {
      logErrors.inc({ topic });
      logger.warn({ topic, error: describeError(error) }, 'cannot use the log, trying again');
    },
    onUnreadable: ({ offset }, problem) => {
      unreadable.inc({ topic });
      logger.error({ topic, offset, problem }, 'skipped an unreadable record');
    },
  });

  const throttled = throttleLogger(logger);
  const saverOf = (file: SnapshotFile, save: () => Promise<void> | undefined): Saver => {
    const write = async (): Promise<boolean> => {
      try {
        await save();
        return true;
      } catch (error) {
        copyErrors.inc();
        throttled.warn({ file, error: describeError(error) }, 'cannot write the local copy, trying again');
        return false;
      }
    };
    return new Saver({ clock, signal, write });
  };
  const savers = {
    silences: saverOf('silences', () => localCopy?.saveSilences(silences.table.values())),
    nflog: saverOf('nflog', () => localCopy?.saveEntries(nflog.entries())),
  };

  const silences: SilenceTopic = new SilenceTopic({
    ...on(topics.silences),
    ...settings,
    newId,
    onTableChanged: () => savers.silences.changed(),
    saved: () => (localCopy?.isReadAtStart ? savers.silences.saved() : Promise.resolve()),
    onLacking: (ids) => {
      const remedy = 'if --storage.path is that of another installation, expire them';
      logger.warn(
        { silences: ids.length, ids: ids.join(' '), remedy },
        'the log lacks silences that this instance has kept, adding them',
      );
    },
    onChanged: (change, silence) => {
      if (silences.unshared.has(silence.id)) {
        logger.warn(
          { change, id: silence.id },
          'a change of a silence holds only on this instance until the log is back',
        );
      }
      const taken = acknowledgementOf(silence);
      if (taken !== undefined) recorder.acknowledged(taken.fingerprint);
      if (settings.logSilences) logSilence(logger, change, silence);
    },
  });
  const state = new AlertsState(name, silences.table, settings.perAlertnameLimit);
  const room = new AlertsRoom({
    budget: options.budget ?? new MemoryBudget(),
    report: new OverBudgetReport(options.metrics, logger),
    onRefused: () => dropped.inc({ reason: 'memory' }),
  });
  const recorder: EpisodeRecorder = new EpisodeRecorder({
    write: options.writeEpisode ?? (() => true),
    clock,
    silences: silences.table,
    alertOf: (fingerprint) => state.alerts.get(fingerprint),
  });
  state.onForgotten = (fingerprint) => {
    room.release(fingerprint);
    recorder.forget(fingerprint);
  };
  const codec = new ReadBackCodec(cluster, name);
  const startedAtMs = options.clock.now();
  const alertsTopic = new FollowedTopic(on(topics.alerts), (key, record) => {
    const decoded = codec.decode(key, record);
    if (decoded.kind === 'unreadable') return decoded.problem;
    if (decoded.kind === 'alert') {
      const origin = decoded.receivedBy === RULES_SOURCE ? 'rule' : 'post';
      if (!room.take(decoded.fingerprint, decoded.alert, origin)) return undefined;
    }
    // An instance that has started without the log is already notifying when it reads the past.
    if (!isLoaded() && record.timestampMs < startedAtMs) {
      state.replay(decoded, record.timestampMs);
      return undefined;
    }
    const changes = state.apply(decoded, record.timestampMs);
    dispatcher()?.updateTimers(changes);
    if (state.outbox.size > 0) void writer.flush();
    return undefined;
  });
  // A peer that got an alert before the silence that was made for it would page.
  const prepare = async (): Promise<boolean> => (await silences.share()) || !hearing.isDeaf;
  const writer: AlertsWriter = new AlertsWriter({ ...on(topics.alerts), topic: alertsTopic, state, codec, prepare });

  const memberTimeoutMs = MISSED_HEARTBEATS * (options.heartbeatMs ?? DEFAULT_HEARTBEAT_MS);
  const hearing = new Hearing({ clock, timeoutMs: memberTimeoutMs });
  const membership = new Membership(
    {
      ...on(topics.members),
      own: { name, address, version, life: newId() },
      apiUrl: options.instance.apiUrl,
      memberTimeoutMs,
      hearing,
      localClock: options.clock,
      clock,
      onChange: () => dispatcher()?.ownersChanged(),
    },
    options.hash,
  );

  const nflog: NotificationTopic = new NotificationTopic({
    ...on(topics.nflog),
    onEntryChanged: () => savers.nflog.changed(),
    onTooLarge: ({ groupKey, receiver }) => {
      droppedEntries.inc({ reason: 'too-large' });
      const group = groupKey.slice(0, MAX_LOGGED_KEY);
      logger.error({ group, receiver }, 'notification is too large to record, other instances may repeat it');
    },
  });

  const acknowledgementEnds = new AcknowledgementEnds({ clock, silences, state, hearing });
  state.onReceived = (...version) => {
    recorder.received(...version);
    acknowledgementEnds.received(...version);
  };

  return {
    clock,
    supervisor,
    state,
    room,
    alertsTopic,
    writer,
    membership,
    hearing,
    silences,
    nflog,
    recorder,
    acknowledgementEnds,
    savers,
  };
}

/** Logs a silence change with Alertmanager's message and field names, so that existing log searches work. */
function logSilence(logger: Logger, change: SilenceAction, silence: Silence): void {
  const { id, createdBy, comment, startsAtMs, endsAtMs, matcherSets } = silence;
  const [StartsAt, EndsAt] = [startsAtMs, endsAtMs].map((ms) => new Date(ms).toISOString());
  const Matchers = matcherSets.map(formatMatchers).join(' or ');
  logger.info({ Id: id, CreatedBy: createdBy, Comment: comment, StartsAt, EndsAt, Matchers }, `${change} silence`);
}
