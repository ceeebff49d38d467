import type { LocalArguments } from '@tandem/admin/operation/operation';
import { formatJson } from '@tandem/admin/terminal/output';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { sleep } from '@tandem/runtime/time';

import { withLog } from '../context.ts';
import type { Facts } from '../findings/facts.ts';
import { judgeOverview } from '../findings/overview.ts';
import { factsReader } from '../findings/read-facts.ts';
import type { DoctorContext, DoctorHost, Installation } from '../installation.ts';
import { formatFrame } from './frame.ts';
import type { TOP } from './parameters.ts';
import { withFullScreen } from './terminal.ts';

const REFRESH_MS = 1000;

/** Shows the console's overview. The exit code does not depend on the verdict. */
export async function top({ once, json }: LocalArguments<typeof TOP>, host: DoctorHost): Promise<number> {
  const installation = host.installation();
  const { stdout, env } = process;
  const isTerminal = stdout.isTTY && env['TERM'] !== 'dumb';
  const hasColour = isTerminal && (env['NO_COLOR'] ?? '') === '';
  const columns = (): number => (isTerminal ? stdout.columns || 80 : Infinity);
  if (once || json || !isTerminal) {
    const overview = judgeOverview(await withFacts(installation, (read) => read()));
    console.log(
      json ? formatJson(overview) : formatFrame(overview, { columns: columns(), rows: Infinity, hasColour }).join('\n'),
    );
    return 0;
  }
  await withFullScreen(async ({ show, quit }) => {
    show(() => ['Reading the log …']);
    while (!quit.aborted) {
      await withFacts(installation, async (read, context) => {
        const ended = AbortSignal.any([quit, whenOutdated(context)]);
        while (!ended.aborted) {
          const overview = judgeOverview(await read());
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
function withFacts<T>(
  installation: Installation,
  work: (read: () => Promise<Facts>, context: DoctorContext) => Promise<T>,
): Promise<T> {
  const { config } = installation;
  // A server with credentials or TLS would refuse this command, which has its own only for console.alerts_url.
  const isOpen = config.web.config_file === undefined && config.ingest.credentials.length === 0;
  const countsAlerts = isOpen || config.console.alerts_url !== undefined;
  return withLog(installation, NO_LOGGER, (context) => work(factsReader(context, { countsAlerts }), context));
}

/** After `tandem topics grow` the log must be opened anew. */
function whenOutdated({ log, stopping }: DoctorContext): AbortSignal {
  const outdated = new AbortController();
  const watch = async (): Promise<void> => {
    while (!stopping.aborted && !(await log.waitUntilOutdated(stopping).catch(() => false)))
      await sleep(REFRESH_MS, stopping);
    outdated.abort();
  };
  void watch();
  return outdated.signal;
}
