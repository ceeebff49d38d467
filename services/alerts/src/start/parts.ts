import { randomUUID } from 'node:crypto';

import { defined } from '@tandem/admin/defined';
import type { LastGood } from '@tandem/admin/last-good';
import type { ConditionalLabelDrop } from '@tandem/alertmanager';
import { type RecordAppender, type RecordReader, topicName } from '@tandem/log';
import { type Component, onStop, Supervisor } from '@tandem/runtime/lifecycle';
import { processBudget } from '@tandem/runtime/memory';
import type { SecretFiles } from '@tandem/runtime/secret-files';
import type { ReadinessCheck, ReloadAnswer, Route } from '@tandem/runtime/server';
import { type Metrics, type RootLogger, throttleLogger } from '@tandem/runtime/telemetry';
import { WALL_CLOCK } from '@tandem/runtime/time';

import { COMPATIBLE_VERSION } from '../api/status.ts';
import { DecisionLog } from '../decisions/decision-log.ts';
import { DecisionTopic } from '../decisions/decision-topic.ts';
import { notificationRoutes } from '../decisions/notification-routes.ts';
import { NotificationMetrics } from '../dispatch/notification-metrics.ts';
import type { AlertsObserver } from '../dispatch/observer.ts';
import type { WriteEpisode } from '../history/episode-recorder.ts';
import { historyRoutes } from '../history/history-routes.ts';
import { HistoryTopic } from '../history/history-topic.ts';
import { claimFolder } from '../import/folder-claim.ts';
import { type LocalCopy, openLocalCopy } from '../import/local-copy.ts';
import { prepareSnapshotImport, type SnapshotImport } from '../import/snapshot-import.ts';
import { CONFIGURATION_METRICS } from '../metrics/instance.ts';
import { createAlerts } from '../service/alerts.ts';
import type { AlertsInstance, AlertsService } from '../service/options.ts';
import { apiRoutes } from '../web/routes.ts';
import { ActiveAlertsConfig } from './active-config.ts';
import { thisInstance } from './instance.ts';
import { NamedPeers } from './named-peers.ts';
import type { AlertsOptions } from './options.ts';

export const ALERTS_TOPICS = ['alerts', 'silences', 'nflog', 'notifications', 'members'] as const;

/** The process that the service runs in. */
interface AlertsHost {
  readonly log: RecordAppender & RecordReader;
  readonly config: {
    readonly stream: { readonly driver: string; readonly kafka: { readonly topic_prefix: string } };
  };
  readonly lastGood?: LastGood<string> | undefined;
  readonly isTls?: boolean;
  /** Omitted if the process serves `/-/ready` itself. */
  readonly readiness?: ReadinessCheck;
  readonly logger: RootLogger;
  readonly metrics: Metrics;
  readonly version: string;
}

interface AlertsPartsOptions extends AlertsOptions, AlertsHost {
  readonly topicPrefix: string;
  readonly instance: AlertsInstance;
}

export interface AlertsParts {
  /** Lists alertmanager.yml and its templates. */
  readonly files: () => readonly string[];
  /** Returns the patterns by which it names its templates. */
  readonly templatePatterns: () => readonly string[];
  /** Reads the files again. It never rejects. */
  readonly reload: () => Promise<ReloadAnswer>;
  /** Lists the files in which the receivers keep their secrets. */
  readonly secretFiles: () => readonly SecretFiles[];
  /** Components that must start before the service, in order. */
  readonly dependencies: readonly Component[];
  /** Keeps working while the log is unavailable. */
  readonly service: Component;
  readonly routes: readonly Route[];
  /** Replaces the tenant replica labels that are dropped from incoming alerts. */
  readonly dropBeside: (labels: readonly ConditionalLabelDrop[]) => void;
  /** Takes alerts as the API does, also while the log is unavailable. */
  readonly putAlerts: AlertsService['backend']['putAlerts'];
  /** Says which `--cluster.peer` runs on another log, if any. The service goes on notifying meanwhile. */
  readonly peerProblem: () => string | undefined;
  /** Passes once the service notifies. */
  readonly readiness: ReadinessCheck;
}

/** Builds the alerts service and its routes. @throws {TandemError} if the configuration is invalid */
export async function createAlertsParts(given: AlertsOptions, host: AlertsHost): Promise<AlertsParts> {
  const { settings, web, peer, listen, snapshotDirectory: directory } = given;
  const { config, isTls = false, version, logger, metrics } = host;
  const instance = thisInstance(peer, listen[0], { isTls, routePrefix: web.routePrefix, version });
  const options = { ...host, ...given, instance, topicPrefix: config.stream.kafka.topic_prefix };
  const folder = { directory: given.storagePath, cluster: settings.cluster };
  const release = await claimFolder({ ...folder, isClustered: !settings.clusterDisabled, clock: WALL_CLOCK });
  const peers = await checkPeers(options).catch(async (error: unknown) => {
    await release();
    throw error;
  });
  const peerProblem = (): string | undefined => peers?.problem();
  const importInto = await prepareSnapshotImport({
    directory,
    cluster: settings.cluster,
    retentionMs: settings.retentionMs,
    logger: logger.child({ component: 'import' }),
    metrics,
  });
  const localCopy = await openLocalCopy({
    ...folder,
    instance: instance.name,
    retentionMs: settings.retentionMs,
    isReadAtStart: config.stream.driver !== 'embedded',
    now: Date.now,
    logger: logger.child({ component: 'alerts' }),
  });
  const notifications = new NotificationMetrics(metrics, options.receiverNameInMetrics);
  const configuration = createActiveConfig(options, notifications);
  const decisions = createDecisions(options);
  const history = createHistory(options);
  const service = createService(
    options,
    configuration,
    defined({ observers: [decisions.log.observer, notifications], writeEpisode: history.write, importInto, localCopy }),
  );
  setBuildInfo(options);
  const { routePrefix, cors } = web;
  const { matcherMode } = settings;
  return {
    dependencies: [
      onStop('folder', release),
      onStop('peers', async () => peers?.stop()),
      ...decisions.components,
      history,
      onStop('receivers', () => configuration.close()),
    ],
    service,
    routes: [
      ...notificationRoutes({ decisions: decisions.topic, routePrefix, cors, matcherMode }),
      ...historyRoutes({
        history,
        hasAlert: (fingerprint) => service.hasAlert(fingerprint),
        now: () => service.clock.now(),
        routePrefix,
        cors,
        matcherMode,
      }),
      ...apiRoutes({
        ...web,
        backend: {
          ...service.backend,
          clusterStatus: () => (peerProblem() === undefined ? service.backend.clusterStatus() : 'settling'),
        },
        readiness: async () => peerProblem() ?? host.readiness?.(),
        matcherMode,
        metrics,
        version,
      }),
    ],
    peerProblem,
    putAlerts: (posted) => service.backend.putAlerts(posted),
    files: () => configuration.files(),
    templatePatterns: () => configuration.templatePatterns(),
    reload: () => configuration.reload(service),
    secretFiles: () => configuration.secretFiles(),
    dropBeside: (labels) => service.dropBeside(labels),
    readiness: () => (service.backend.isReady() ? undefined : 'the log is being read'),
  };
}

/** @throws {TandemError} if a peer runs on another log */
async function checkPeers(options: AlertsPartsOptions): Promise<NamedPeers | undefined> {
  const { peerFlags, settings, config, topicPrefix, storagePath, logger } = options;
  if (peerFlags === undefined) return undefined;
  const peers = new NamedPeers({
    ...peerFlags,
    cluster: settings.cluster,
    log: { driver: config.stream.driver, topicPrefix, directory: storagePath },
    logger: logger.child({ component: 'cluster' }),
  });
  await peers.start();
  return peers;
}

function createActiveConfig(
  { file, lastGood, log, config, topicPrefix, web, settings, logger, metrics }: AlertsPartsOptions,
  notifications: NotificationMetrics,
): ActiveAlertsConfig {
  return new ActiveAlertsConfig({
    file,
    lastGood,
    matcherMode: settings.matcherMode,
    externalUrl: web.externalUrl,
    version: COMPATIBLE_VERSION,
    ownLog: { topicPrefix, kafka: config.stream.driver === 'kafka' ? log : undefined },
    retentionMs: settings.retentionMs,
    logger: logger.child({ component: 'configuration' }),
    metrics,
    onIntegrations: (byReceiver) => notifications.initialise(byReceiver),
    now: Date.now,
  });
}

interface Decisions {
  readonly log: DecisionLog;
  readonly topic: DecisionTopic;
  readonly components: readonly Component[];
}

function createDecisions({ log, topicPrefix, settings, instance, logger, metrics }: AlertsPartsOptions): Decisions {
  const topic = topicName(topicPrefix, 'notifications');
  const throttled = throttleLogger(logger.child({ component: 'nflog' }));
  const shared = { topic, cluster: settings.cluster, clock: WALL_CLOCK, metrics };
  const decisionLog = new DecisionLog({
    ...shared,
    log,
    instance: instance.name,
    writer: randomUUID(),
    onFailure: (error) => throttled.warn({ error }, 'cannot write decisions to the log, retrying'),
  });
  const decisionTopic = new DecisionTopic({
    ...shared,
    reader: log,
    supervisor: new Supervisor({ logger: throttled, metrics }),
  });
  const components: readonly Component[] = [
    { name: 'decisions', start: () => decisionTopic.start(), stop: () => decisionTopic.stop() },
    onStop('decision log', () => decisionLog.stop()),
  ];
  return { log: decisionLog, topic: decisionTopic, components };
}

function createHistory({ log, topicPrefix, settings, logger, metrics }: AlertsPartsOptions): HistoryTopic {
  return new HistoryTopic({
    log,
    topic: topicName(topicPrefix, 'notifications'),
    cluster: settings.cluster,
    budgetBytes: processBudget().fullBytes,
    clock: WALL_CLOCK,
    metrics,
    logger: throttleLogger(logger.child({ component: 'history' })),
  });
}

function createService(
  options: AlertsPartsOptions,
  configuration: ActiveAlertsConfig,
  hooks: {
    readonly observers: readonly AlertsObserver[];
    readonly writeEpisode: WriteEpisode;
    readonly importInto?: SnapshotImport;
    readonly localCopy: LocalCopy;
  },
): AlertsService {
  const { log, topicPrefix, settings, instance, logger, metrics } = options;
  const name = (id: (typeof ALERTS_TOPICS)[number]): string => topicName(topicPrefix, id);
  return createAlerts({
    ...configuration.initial,
    log,
    topics: { alerts: name('alerts'), silences: name('silences'), nflog: name('nflog'), members: name('members') },
    settings,
    instance,
    ...hooks,
    logger: logger.child({ component: 'alerts' }),
    metrics,
    clock: WALL_CLOCK,
    budget: processBudget(),
    random: Math.random,
    newId: randomUUID,
  });
}

function setBuildInfo({ metrics, instance }: AlertsPartsOptions): void {
  metrics.instruments(CONFIGURATION_METRICS).buildInfo.set(
    {
      version: COMPATIBLE_VERSION,
      revision: `tandem ${instance.version}`,
      branch: 'tandem',
      goversion: process.version,
      goos: process.platform,
      goarch: process.arch,
      tags: '',
    },
    1,
  );
}
