import { embeddedDriverOf, replayableFromMs } from '@tandem/admin/log/embedded';
import type { ResendContext } from '@tandem/forward/replay';
import { throttleLogger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { forwardSettings } from '../../setup/config/service-settings.ts';
import { VERSION } from '../../version.ts';

export function resendContext(
  config: TandemConfig,
  { log, logger, signal }: Pick<ResendContext, 'log' | 'logger' | 'signal'>,
): ResendContext {
  const usage = embeddedDriverOf(log)?.usage();
  return {
    log,
    replayableFromMs: usage && replayableFromMs(usage, config.stream.kafka.topic_prefix),
    groupPrefix: config.stream.kafka.topic_prefix,
    settings: forwardSettings(config),
    logger: throttleLogger(logger, { now: Date.now }),
    userAgent: `tandem/${VERSION}`,
    now: Date.now,
    signal,
  };
}
