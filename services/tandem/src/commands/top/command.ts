import { setMaxListeners } from 'node:events';

import { formatJson } from '@tandem/admin/terminal/output';
import type { Overview } from '@tandem/api/overview';
import type { RepartitionedLog } from '@tandem/log';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { sleep } from '@tandem/runtime/time';

import { overviewReader } from '../../operations/health/overview.ts';
import { loadConfig } from '../../setup/config/load.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { followSpread, layoutWatch } from '../../setup/log/active-layout.ts';
import { openExistingLog } from '../../setup/log/existing-log.ts';
import { VERSION } from '../../version.ts';
import { formatFrame } from './frame.ts';
import { withFullScreen } from './terminal.ts';

interface TopFlags {
  readonly once?: boolean;
  readonly json?: boolean;
}

const REFRESH_MS = 1000;

/** Shows the console's overview. The exit code does not depend on the verdict. */
export async function top(argv: readonly string[], { once = false, json = false }: TopFlags): Promise<number> {
  const { config } = loadConfig(argv);
  const { stdout, env } = process;
  const isTerminal = stdout.isTTY && env['TERM'] !== 'dumb';
  const hasColour = isTerminal && (env['NO_COLOR'] ?? '') === '';
  const columns = (): number => (isTerminal ? stdout.columns || 80 : Infinity);
  if (once || json || !isTerminal) {
    const overview = await withOverview(config, (read) => read());
    console.log(
      json ? formatJson(overview) : formatFrame(overview, { columns: columns(), rows: Infinity, hasColour }).join('\n'),
    );
    return 0;
  }
  await withFullScreen(async ({ show, quit }) => {
    show(() => ['Reading the log …']);
    while (!quit.aborted) {
      await withOverview(config, async (read, log, done) => {
        const ended = AbortSignal.any([quit, whenOutdated(log, done)]);
        while (!ended.aborted) {
          const overview = await read();
          const rows = (): number => Math.max(1, (stdout.rows || 24) - 2);
          show(() => [...formatFrame(overview, { columns: columns(), rows: rows(), hasColour }), '', 'q quits']);
          await sleep(REFRESH_MS, ended);
        }
      });
    }
  });
  return 0;
}

/** Log lines would tear the screen, and the overview says when the log is away. */
async function withOverview<T>(
  configured: TandemConfig,
  work: (read: () => Promise<Overview>, log: RepartitionedLog, done: AbortSignal) => Promise<T>,
): Promise<T> {
  const { config, onLayout } = followSpread(configured, NO_LOGGER);
  const log = await openExistingLog(config, NO_LOGGER, { onLayout });
  const done = new AbortController();
  setMaxListeners(Infinity, done.signal);
  const context = {
    log,
    config: () => config,
    localRoutes: [],
    version: VERSION,
    stopping: done.signal,
    now: Date.now,
  };
  // A server with users or TLS would refuse this command, which has credentials only for console.alerts_url.
  const countsAlerts = config.web.config_file === undefined || config.console.alerts_url !== undefined;
  const read = overviewReader(context, { countsAlerts });
  try {
    return await work(read, log, done.signal);
  } finally {
    done.abort();
    await log.close();
  }
}

/** After `tandem topics grow` the log must be opened anew. */
function whenOutdated(log: RepartitionedLog, done: AbortSignal): AbortSignal {
  const outdated = new AbortController();
  const watch = layoutWatch(log, () => outdated.abort(), NO_LOGGER);
  void watch.start(done);
  done.addEventListener('abort', () => void watch.stop(), { once: true });
  return outdated.signal;
}
