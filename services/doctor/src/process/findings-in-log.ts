import { EXPOSURE_REMEDY } from '@tandem/access';
import type { OwnReports } from '@tandem/admin/status/instance-reader';
import { REPORT_INTERVAL_MS, SILENT_AFTER_MS } from '@tandem/admin/status/rate-history';
import type { Finding } from '@tandem/api/common';
import type { Component } from '@tandem/runtime/lifecycle';
import type { Logger } from '@tandem/runtime/telemetry';
import { sleep } from '@tandem/runtime/time';

import type { DoctorContext } from '../installation.ts';
import { LookSchedule } from './look-schedule.ts';

interface Options {
  /** Whether this is the one process that looks at the whole installation. */
  readonly leads: () => boolean;
  readonly services: readonly string[];
  readonly logger: Logger;
}

type Context = DoctorContext & { readonly ownReports: OwnReports };

/** The shortest time between two looks, which cost more on Kafka. */
const INTERVALS_MS = { embedded: 2000, kafka: 5000 } as const;

/**
 * Writes findings to the process' log. The process that leads reads the state of the whole installation, and every
 * other one judges only its own report, so the reads do not grow with the number of instances.
 */
export function findingsInLog(options: Options): Component & { follow(context: Context): void } {
  const stopped = new AbortController();
  let context: Context | undefined;
  return {
    name: 'findings',
    follow: (given) => void (context = given),
    start: () => {
      if (context === undefined) return;
      run(context, options, AbortSignal.any([stopped.signal, context.stopping])).catch((error: unknown) =>
        options.logger.error({ error }, 'cannot look for problems'),
      );
    },
    stop: () => stopped.abort(),
  };
}

async function run(context: Context, { leads, services, logger }: Options, signal: AbortSignal): Promise<void> {
  const { config, ownReports, now } = context;
  // Services that start apart get time to report, so that none is called missing.
  const runsAll = ['ingest', 'dedup', 'forward'].every((service) => services.includes(service));
  const leadsFromMs = performance.now() + (runsAll ? 0 : SILENT_AFTER_MS);
  // The first report is from before the process was ready, and the code below would slow the start.
  await sleep(REPORT_INTERVAL_MS + 100, signal);
  const isRunning = (): boolean => !signal.aborted;
  if (!isRunning()) return;
  const [{ FindingsLog, ownFindings }, { reportedFacts }, { overviewReader }] = await Promise.all([
    import('./findings-log.ts'),
    import('../findings/facts.ts'),
    import('../findings/overview.ts'),
  ]);
  const readOverview = overviewReader(context, { countsAlerts: false });
  const readOwn = async (): Promise<readonly Finding[]> => {
    const instances = [{ report: await ownReports.latest(), ageMs: 0, isSilent: false, clockSkewMs: null }];
    return ownFindings(reportedFacts(config(), { instances, problem: null, recent: () => [] }));
  };
  const log = new FindingsLog(logger);
  const schedule = new LookSchedule();
  let hasLed = false;
  for (; isRunning(); await sleep(INTERVALS_MS[config().stream.driver], signal)) {
    const isLeading = leads() && performance.now() >= leadsFromMs;
    if (isLeading && !schedule.isDue(await ownReports.latest(), performance.now())) continue;
    const findings = isLeading ? (await readOverview()).findings : await readOwn();
    if (hasLed && !isLeading) log.forget();
    hasLed = isLeading;
    // Every process that is open to web pages has said so at its start.
    const untold = findings.filter(({ remedy }) => remedy !== EXPOSURE_REMEDY);
    if (isRunning()) log.update(untold, now());
  }
}
