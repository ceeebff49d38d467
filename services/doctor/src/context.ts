import { InstanceReader } from '@tandem/admin/status/instance-reader';
import type { Logger } from '@tandem/runtime/telemetry';

import type { DoctorContext, Installation, OpenLog } from './installation.ts';

/** Gives a command the context that a process gives the console. Its readers stop when `work` has ended. */
export async function withContext<T>(
  installation: Installation,
  { log, config }: OpenLog,
  work: (context: DoctorContext) => Promise<T>,
  { now = Date.now, timeoutMs }: { readonly now?: () => number; readonly timeoutMs?: number } = {},
): Promise<T> {
  const done = new AbortController();
  const stopping = done.signal;
  const reader = new InstanceReader({ topic: installation.instancesTopic(log), signal: stopping, now, timeoutMs });
  const { version } = installation;
  try {
    return await work({
      log,
      config: () => config,
      instances: () => reader.current(),
      localRoutes: [],
      version,
      stopping,
      now,
    });
  } finally {
    done.abort();
  }
}

/** Opens the log for `work`, and closes it afterwards. */
export async function withLog<T>(
  installation: Installation,
  logger: Logger,
  work: (context: DoctorContext) => Promise<T>,
): Promise<T> {
  const open = await installation.openLog(logger);
  return withContext(installation, open, work).finally(() => open.log.close());
}
