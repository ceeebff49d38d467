// What the `tandem` command hands in, because it alone knows all keys and drivers.
import type { AdminContext } from '@tandem/admin/context';
import type { Host } from '@tandem/admin/operation/operation';
import type { InstancesTopic } from '@tandem/admin/status/instances-topic';
import type { Log, RepartitionedLog, TopicSettings } from '@tandem/log';
import type { SecretFiles } from '@tandem/runtime/secret-files';
import type { Logger } from '@tandem/runtime/telemetry';

import type { DoctorConfig } from './config.ts';

export type DoctorContext = AdminContext<DoctorConfig>;

/** A configuration, and the way to the stores that it names. */
export interface Installation {
  readonly config: DoctorConfig;
  /** The version of this program. */
  readonly version: string;
  /** Returns the same installation with another `storage.path`. */
  at(storagePath: string): Installation;
  /** Whether the log is embedded and has not been created. */
  isLogMissing(): boolean;
  /** Returns the topics without which Tandem cannot run. */
  essentialTopics(): readonly TopicSettings[];
  /** Returns the other topics, which may be missing or forbidden. */
  optionalTopics(): readonly TopicSettings[];
  /** Opens the log to read it. @param requestTimeoutMs shortens Kafka's timeout @throws {LogError} */
  openLog(logger: Logger, requestTimeoutMs?: number): Promise<OpenLog>;
  instancesTopic(log: Log): InstancesTopic;
  openLeases(): Promise<{ ping(): Promise<unknown>; close(): Promise<void> }>;
  /** Lists what is valid in its web configuration, but probably not meant. @throws {TandemError} if that is invalid */
  accessWarnings(): Promise<readonly string[]>;
  /** Lists the certificates, passwords and tokens of Tandem's own configuration. @throws {TandemError} like `accessWarnings` */
  secretFiles(): Promise<readonly SecretFiles[]>;
}

export interface OpenLog {
  readonly log: RepartitionedLog;
  /** It has the `stream.spread` that is in force. */
  readonly config: DoctorConfig;
}

export interface Inspected {
  /** It is set in spite of problems if those are only files that cannot be read, or if a last good version is known. */
  readonly loaded: Loaded | undefined;
  readonly problems: readonly string[];
}

export interface Loaded {
  readonly installation: Installation;
  /** The file that was read, if any. */
  readonly file: string | undefined;
  readonly warnings: readonly string[];
}

/** It loads the installation that flags, environment and file describe. */
export interface DoctorHost extends Host<DoctorConfig> {
  /** @throws {CommandExit} 2, listing every problem of the configuration */
  installation(): Installation;
  /** Like `installation`, but returns the problems. */
  inspect(): Inspected;
}
