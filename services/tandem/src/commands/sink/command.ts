import { CommandExit } from '@tandem/admin/command-exit';
import type { SinkReport } from '@tandem/demo/sink/checker';
import { createSink } from '@tandem/demo/sink/sink';
import { parseAddress } from '@tandem/runtime/config';
import { App, EXIT_CODES, runUntilSignal } from '@tandem/runtime/lifecycle';
import { createLogger, createMetrics } from '@tandem/runtime/telemetry';

import { VERSION } from '../../version.ts';

interface SinkFlags {
  readonly listenAddress: string;
  readonly replicaLabel: string;
  readonly maxSeries: string;
}

/** Runs `tandem sink` until a signal arrives. Returns 1 unless it received exactly one clean copy. */
export async function runSink(_args: readonly string[], flags: SinkFlags): Promise<number> {
  const listenAddress = parseAddress(flags.listenAddress);
  const maxSeries = Number(flags.maxSeries);
  if (listenAddress === undefined) {
    throw CommandExit.usage(`--listen-address: expected an address such as :9470, got "${flags.listenAddress}"`);
  }
  if (!Number.isSafeInteger(maxSeries) || maxSeries < 1) {
    throw CommandExit.usage(`--max-series: expected a whole number, got "${flags.maxSeries}"`);
  }
  const logger = createLogger({ level: 'info', format: 'logfmt' });
  const sink = createSink({
    listenAddress,
    replicaLabel: flags.replicaLabel,
    maxSeries,
    logger: logger.child({ component: 'sink' }),
    metrics: createMetrics({ version: VERSION }),
  });
  const code = await runUntilSignal(new App({ components: [sink.server], logger }), {
    logger,
    host: { on: process.on.bind(process), off: process.off.bind(process), exit: () => undefined },
  });
  const report = sink.report();
  console.log(JSON.stringify(report, undefined, 2));
  return code === EXIT_CODES.clean && !isClean(report) ? EXIT_CODES.failed : code;
}

/** Gaps are reported but do not fail the check, because the source may have them too. */
function isClean(report: SinkReport): boolean {
  return report.twice === 0 && report.late === 0 && report.seriesWithReplicaLabel === 0;
}
