import { CommandExit } from '@tandem/admin/command-exit';
import type { CommandAccess, Site } from '@tandem/admin/operation/operation';
import { withInterruption } from '@tandem/admin/terminal/interruption';
import { createLogger } from '@tandem/runtime/telemetry';

import type { Target } from '../../config/target.ts';
import type { ResendContext } from '../../replay/resender.ts';
import type { ForwardSettings } from '../../target-forwarder.ts';
import { type ForwardConfig, type ForwardHost, resendContext } from '../context.ts';

/** Runs a command that sends to targets. A signal interrupts it. */
export function withResendContext<T>(
  host: ForwardHost,
  access: CommandAccess,
  work: (context: ResendContext, site: Site<ForwardConfig>) => Promise<T>,
): Promise<T> {
  return host.withLog(async (site) => {
    const { log, config } = site;
    const settings = await host.forwardSettings();
    const logger = createLogger({ level: 'info', format: config.log.format });
    return withInterruption((signal) =>
      work(resendContext(config, host.version, { log, logger, signal, settings }), site),
    );
  }, access);
}

/** Resolves `--target`. @throws {CommandExit} 2 if it is not configured */
export function targetFlag({ targets }: ForwardSettings, name: string): Target {
  const target = targets.find((configured) => configured.name === name);
  if (target !== undefined) return target;
  const names = targets.map((configured) => configured.name).join(', ') || 'there are none';
  throw CommandExit.usage(`--target: expected one of forward.targets (${names}), got "${name}"`);
}
