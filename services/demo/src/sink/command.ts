import { CommandExit } from '@tandem/admin/command-exit';
import { parseAddress } from '@tandem/runtime/config';
import { App, EXIT_CODES, runUntilSignal } from '@tandem/runtime/lifecycle';
import { createLogger, createMetrics } from '@tandem/runtime/telemetry';

import type { SinkReport } from './checker.ts';
import { createSink } from './sink.ts';

interface SinkFlags {
  readonly listenAddress: string;
  readonly replicaLabel: string;
  readonly maxSeries: number;
}

/** Runs `tandem sink` until a signal arrives. Returns 1 unless it received exactly one clean copy. */
export async function runSink(flags: SinkFlags, { version }: { readonly version: string }): Promise<number> {
  const listenAddress = parseAddress(flags.listenAddress);
  if (listenAddress === undefined) {
    throw CommandExit.usage(`--listen-address: expected an address such as :9470, got "${flags.listenAddress}"`);
  }
  const logger = createLogger({ level: 'info', format: 'logfmt' });
  const sink = createSink({
    ...flags,
    listenAddress,
    logger: logger.child({ component: 'sink' }),
    metrics: createMetrics({ version }),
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
