import { CommandExit } from '@tandem/admin/command-exit';
import type { CommandAccess } from '@tandem/admin/command/host';
import { withInterruption } from '@tandem/admin/terminal/interruption';
import type { ForwardSettings, Target } from '@tandem/forward';
import type { ResendContext } from '@tandem/forward/replay';
import { createLogger } from '@tandem/runtime/telemetry';

import { resendContext } from '../../operations/rejects/resend-context.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { HOST } from '../parsing/tandem-host.ts';

/** Runs a command that sends to targets. A signal interrupts it. */
export function withResendContext<T>(
  argv: readonly string[],
  access: CommandAccess,
  work: (context: ResendContext, config: TandemConfig) => Promise<T>,
): Promise<T> {
  return HOST.withLog(
    argv,
    (log, config) =>
      withInterruption((signal) => {
        const logger = createLogger({ level: 'info', format: config.log.format });
        return work(resendContext(config, { log, logger, signal }), config);
      }),
    access,
  );
}

/** Resolves `--target`. @throws {CommandExit} 2 if it is not configured */
export function targetFlag({ targets }: ForwardSettings, name: string): Target {
  const target = targets.find((configured) => configured.name === name);
  if (target !== undefined) return target;
  const names = targets.map((configured) => configured.name).join(', ') || 'there are none';
  throw CommandExit.usage(`--target: expected one of forward.targets (${names}), got "${name}"`);
}
