import type { ConditionalLabelDrop, MatcherMode } from '@tandem/alertmanager';
import type { Log } from '@tandem/log';
import type { Component } from '@tandem/runtime/lifecycle';
import type { MemoryBudget } from '@tandem/runtime/memory';
import type { Logger, Metrics } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import type { ApiBackend } from '../api/backend.ts';
import type { AlertsObserver } from '../dispatch/observer.ts';
import type { AlertsConfig } from '../dispatch/routing.ts';
import type { WriteEpisode } from '../history/episode-recorder.ts';
import type { LocalCopy } from '../import/local-copy.ts';
import type { ImportTopics } from '../import/snapshot-import.ts';

/** Full topic names, including any prefix. */
interface AlertsTopics {
  readonly alerts: string;
  readonly silences: string;
  readonly nflog: string;
  readonly members: string;
}

/** Settings that are fixed while the service runs. */
export interface AlertsSettings {
  /** `--cluster.label`: instances that share this label and a log form one cluster. */
  readonly cluster: string;
  /** True if `--cluster.listen-address` is empty. Clustering still works, but the status reports it as disabled. */
  readonly clusterDisabled: boolean;
  /** `--cluster.peer-timeout`: how long a flush waits for each instance ahead of this one. */
  readonly peerTimeoutMs: number;
  /** `--data.retention`: how long expired silences and notification log entries are kept. */
  readonly retentionMs: number;
  /** `--alerts.gc-interval` */
  readonly alertsGcIntervalMs: number;
  /** `--data.maintenance-interval`: how often silences and entries that are past their retention are removed. */
  readonly maintenanceIntervalMs: number;
  /** `--cluster.settle-timeout`: how long the first flush waits for a log that answers to be read. */
  readonly settleTimeoutMs: number;
  /** `--dispatch.start-delay`: the minimum time between startup and the first flush. */
  readonly startDelayMs: number;
  /** `--alerts.per-alertname-limit`, or 0 for no limit. */
  readonly perAlertnameLimit: number;
  /** `--silences.max-silences`, or 0 for no limit. */
  readonly maxSilences: number;
  /** `--silences.max-silence-size-bytes`, or 0 for no limit. */
  readonly maxSilenceSizeBytes: number;
  /** `--log.silences`: logs every silence that is set or expired through this instance. */
  readonly logSilences: boolean;
  /** `--enable-feature=alert-names-in-metrics`: labels the counter of limited alerts with the alert name. */
  readonly alertNamesInMetrics: boolean;
  /** `--enable-feature=group-key-in-metrics`: counts alerts per group. */
  readonly groupKeysInMetrics: boolean;
  readonly matcherMode: MatcherMode;
  /** Labels dropped at intake, so that alerts that differ only in a replica label become one alert. */
  readonly dropLabels: ReadonlySet<string>;
  /** Labels dropped only from alerts that also have a certain other label. Defaults to none. */
  readonly dropBeside?: readonly ConditionalLabelDrop[];
  /** With `all`, every instance flushes a group after its wait. With `owners`, only the group's owner does. */
  readonly mode: 'all' | 'owners';
}

export interface AlertsInstance {
  /** A stable name. It determines the instance's position in the cluster. */
  readonly name: string;
  /** Advertised cluster address, `host:port`. */
  readonly address: string;
  /** Where other processes reach the API, with the route prefix. The console finds the instance by it. */
  readonly apiUrl?: string | undefined;
  readonly version: string;
}

export type AlertsLog = Pick<Log, 'append' | 'read' | 'bounds' | 'partitions'>;

export interface AlertsOptions extends AlertsConfig {
  /** The topics must exist. The caller closes the log after the service has stopped. */
  readonly log: AlertsLog;
  readonly topics: AlertsTopics;
  readonly settings: AlertsSettings;
  readonly instance: AlertsInstance;
  /** Interval between heartbeats. An instance is considered dead once it has missed six. */
  readonly heartbeatMs?: number | undefined;
  /** It bounds the alerts. Without one, memory has no limit. */
  readonly budget?: MemoryBudget | undefined;
  readonly localCopy?: LocalCopy | undefined;
  readonly observers: readonly AlertsObserver[];
  /** Takes the records of the history. Without it, there is none. */
  readonly writeEpisode?: WriteEpisode | undefined;
  /** Imports external state. It is called after the log has been loaded and before the first flush. */
  readonly importInto?: (topics: ImportTopics) => Promise<void>;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** The local clock. */
  readonly clock: Clock;
  /** Returns a number from 0 to 1, for retry jitter. */
  readonly random: () => number;
  /** Returns a new UUID for a silence, a claim or this run of the instance. */
  readonly newId: () => string;
}

/** `start` returns immediately and loads the log in the background. The status is `settling` until that is done. */
export interface AlertsService extends Component {
  readonly backend: ApiBackend;
  /** Log time, which is the local clock corrected by its offset from the log's clock. */
  readonly clock: Clock;
  /** Whether an alert is known, even if it has resolved. */
  hasAlert(fingerprint: string): boolean;
  /** Activates a new configuration. Groups whose routes are unchanged keep their timers. */
  reload(config: AlertsConfig): void;
  /** Replaces {@link AlertsSettings.dropBeside}. */
  dropBeside(labels: readonly ConditionalLabelDrop[]): void;
}

export const DEFAULT_HEARTBEAT_MS = 500;
