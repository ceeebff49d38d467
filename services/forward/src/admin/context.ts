import type { AdminContext, StreamConfig } from '@tandem/admin/context';
import { embeddedDriverOf, replayableFromMs } from '@tandem/admin/log/embedded';
import { readTargetRegistry, type TargetRegistry } from '@tandem/admin/log/target-registry';
import type { Host, Site } from '@tandem/admin/operation/operation';
import { type ProgressReader, topicName } from '@tandem/log';
import { type LogFormat, type Logger, throttleLogger } from '@tandem/runtime/telemetry';

import type { ForwardSettings } from '../index.ts';
import type { ResendContext } from '../replay/resender.ts';

/** The keys of `tandem.yaml` that the commands and views read. */
export interface ForwardConfig extends StreamConfig {
  readonly ingest: { readonly max_decoded_size: number; readonly max_future?: number | undefined };
  readonly dedup: {
    readonly replica_label: string;
    readonly overrides: readonly { readonly tenant: string; readonly replica_label?: string | undefined }[];
  };
  readonly log: { readonly format: LogFormat };
}

export interface ForwardHost extends Host<ForwardConfig> {
  forwardSettings(): Promise<ForwardSettings>;
  /** Finds the tenant of a cluster. @throws {CommandExit} if there is no such cluster, or several tenants have it */
  tenantOf(site: Site<StreamConfig>, cluster: string, tenant: string | undefined): Promise<string>;
}

export interface ForwardContext extends Omit<AdminContext<ForwardConfig>, 'instances'> {
  readonly forwardSettings: () => ForwardSettings;
  readonly logger: Logger;
}

export function rejectsTopic({ stream }: StreamConfig): string {
  return topicName(stream.kafka.topic_prefix, 'rejects');
}

export function registryOf(log: ProgressReader, { stream }: StreamConfig): Promise<TargetRegistry> {
  return readTargetRegistry(log, stream.kafka.topic_prefix);
}

export function resendContext(
  { stream, dedup }: ForwardConfig,
  version: string,
  parts: Pick<ResendContext, 'log' | 'logger' | 'signal' | 'settings'>,
): ResendContext {
  const usage = embeddedDriverOf(parts.log)?.usage();
  return {
    ...parts,
    replayableFromMs: usage && replayableFromMs(usage, stream.kafka.topic_prefix),
    groupPrefix: stream.kafka.topic_prefix,
    replicaLabelOf: (tenant) =>
      dedup.overrides.find((own) => own.tenant === tenant && own.replica_label !== undefined)?.replica_label ??
      dedup.replica_label,
    logger: throttleLogger(parts.logger, { now: Date.now }),
    userAgent: `tandem/${version}`,
    now: Date.now,
  };
}
