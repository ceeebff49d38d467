import { CommandExit } from '@tandem/admin/command-exit';
import { tenantFlag, timeFlag } from '@tandem/admin/command/flags';
import { INTERRUPTED, withInterruption } from '@tandem/admin/terminal/interruption';
import { formatJson, formatTable, printReport } from '@tandem/admin/terminal/output';
import { ProgressDisplay } from '@tandem/admin/terminal/progress';
import { formatTime } from '@tandem/admin/text/times';
import { counted, firstFew, printable } from '@tandem/admin/text/words';
import { labelsOfTenants } from '@tandem/dedup';
import type { LogLayout } from '@tandem/log';
import { METRIC_NAME } from '@tandem/prometheus/promql';
import { bySeries } from '@tandem/records';
import {
  Backfill,
  type BackfillResult,
  longWindowsIn,
  QueryClient,
  type Selection,
  selectionsOf,
} from '@tandem/rollup/backfill';
import { readRules, rollupSettings } from '@tandem/rollup/setup';
import { formatDuration } from '@tandem/runtime/config';
import { oneLine } from '@tandem/runtime/http-client';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { createLogger } from '@tandem/runtime/telemetry';

import { loadConfig } from '../../setup/config/load.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { readHttpFile, tenantHeaderOf } from '../../setup/config/store-source.ts';
import { openExistingLog } from '../../setup/log/existing-log.ts';
import { VERSION } from '../../version.ts';

const UNFILLED =
  'could not be filled, so windows over that time are incomplete: check how long the store keeps raw samples and how ' +
  'far back it lets a query look, or leave that time out with --from';

interface BackfillFlags {
  readonly url: string;
  readonly 'http.config.file'?: string;
  readonly from?: string;
  readonly tenant?: string;
  readonly dropLabel?: readonly string[];
  readonly reevaluate?: boolean;
  readonly force?: boolean;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

/** Runs `tandem backfill`. Returns 1 if it was interrupted, or if the store had nothing for some of the time. */
export function runBackfill(args: readonly string[], flags: BackfillFlags): Promise<number> {
  const url = urlFlag(flags.url);
  const { http, timeoutMs } = readHttpFile(flags['http.config.file'], '--http.config.file');
  const fromMs = fromFlag(flags.from, Date.now());
  const dropLabels = dropLabelFlags(flags.dropLabel);
  const { config } = loadConfig(args);
  const tenant = tenantFlag(flags.tenant) ?? config.ingest.default_tenant;
  const logger = createLogger({ level: 'warn', format: config.log.format });
  const { groups } = readRules(config, logger);
  const selections = selectionsOf(groups, flags.reevaluate !== true);
  if (selections.length === 0) return Promise.resolve(reportNoWindows(config, tenant, flags));
  return withInterruption(async (signal) => {
    let spread: NonNullable<LogLayout['spread']> = bySeries(config.stream.spread);
    const log = await openExistingLog(config, logger, {
      access: flags.dryRun === true ? 'read' : 'write',
      onLayout: (layout) => (spread = layout.spread ?? spread),
    });
    const common = { now: Date.now, signal };
    const client = new QueryClient({
      ...{ ...common, url, http, timeoutMs },
      headers: tenantHeaderOf(config.ingest, http, flags.tenant),
      userAgent: `tandem/${VERSION}`,
      onRetry: (problem) => logger.warn({ problem }, 'the store did not answer a query, trying again'),
    });
    const { clusterLabel, replicaLabel, extraReplicaLabels = [] } = labelsOfTenants(config.dedup)(tenant);
    const backfill = new Backfill({
      ...{ ...common, log, client, selections, tenant, clusterLabel, replicaLabel, fromMs },
      dropLabels: [...dropLabels, ...extraReplicaLabels],
      windows: longWindowsIn(groups),
      settings: rollupSettings(config),
      layout: () => ({ version: log.layoutVersion, spread }),
    });
    try {
      return await fill(backfill, { tenant, selections, address: client.address }, flags);
    } finally {
      await Promise.all([client.close(), log.close()]);
    }
  });
}

interface Subject {
  readonly tenant: string;
  readonly selections: readonly Selection[];
  readonly address: string;
}

async function fill(
  backfill: Backfill,
  { tenant, selections, address }: Subject,
  flags: BackfillFlags,
): Promise<number> {
  const { json = false, dryRun = false, force = false } = flags;
  const [from, to] = [backfill.range.fromMs, backfill.range.toMs].map(formatTime);
  const headline = `${dryRun ? 'would fill' : 'filling'} the long windows of tenant ${tenant} from ${address}`;
  printReport({ text: '', notes: [`${headline}, ${from} to ${to}`] });
  const run = await backfill.prepare(force);
  const reads = selections.map(({ kind, reachMs, text }) => ({ kind, window: formatDuration(reachMs), query: text }));
  if (dryRun) {
    const rows = reads.map(({ kind, window, query }) => [kind, window, oneLine(query)]);
    console.log(json ? formatJson({ tenant, from, to, reads }) : formatTable(['KIND', 'WINDOW', 'QUERY'], rows));
    return EXIT_CODES.clean;
  }
  const display = new ProgressDisplay(process.stderr, () => performance.now());
  const result = await run((progress) =>
    display.update(progress, `${counted(progress.samples, 'sample')} written`),
  ).finally(() => display.clear());
  const { finished, samples, spansKept, spansUnfilled, toMs } = result;
  const warnings = [...result.gaps.map(gapWarning), ...result.warnings];
  const gaps = result.gaps.flatMap(({ query, ranges }) =>
    ranges.map((range) => ({ query, from: formatTime(range.fromMs), to: formatTime(range.toMs) })),
  );
  const spans = { spans_kept: spansKept, spans_unfilled: spansUnfilled };
  const kept = spansKept === 0 ? '' : `, and kept ${counted(spansKept, 'half hour')} of an earlier run`;
  const text = json
    ? formatJson({ tenant, from, to: formatTime(toMs), reads, finished, samples, ...spans, gaps, warnings })
    : `wrote ${counted(samples, 'sample')} up to ${formatTime(toMs)}${kept}`;
  const problems = finished ? [] : [INTERRUPTED];
  if (finished && samples + spansKept === 0) problems.push('nothing was filled: check --url, --tenant and --from');
  else if (finished && spansUnfilled > 0) problems.push(`${counted(spansUnfilled, 'half hour')} ${UNFILLED}`);
  printReport({ text, notes: [...warnings.map((warning) => `warning: ${printable(warning)}`), ...problems] });
  return problems.length === 0 ? EXIT_CODES.clean : EXIT_CODES.failed;
}

function gapWarning({ query, ranges }: BackfillResult['gaps'][number]): string {
  const total = formatDuration(ranges.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0));
  const times = ranges.map(({ fromMs, toMs }) => `${formatTime(fromMs)} to ${formatTime(toMs)}`);
  return `the store has no samples for ${oneLine(query)} in ${total}: ${firstFew(times, 3)}`;
}

function reportNoWindows({ rollup }: TandemConfig, tenant: string, { json = false }: BackfillFlags): number {
  const reason =
    rollup.rule_files.length === 0
      ? 'rollup.rule_files is empty; pass the configuration of the services with --config.file'
      : `no rule looks back further than rollup.max_window (${formatDuration(rollup.max_window)})`;
  const text = json ? formatJson({ tenant, reads: [], finished: true, samples: 0 }) : '';
  printReport({ text, notes: [`there are no long windows to fill: ${reason}`] });
  return rollup.rule_files.length === 0 ? EXIT_CODES.usage : EXIT_CODES.clean;
}

function fromFlag(text: string | undefined, nowMs: number): number {
  const fromMs = timeFlag('--from', text, nowMs) ?? 0;
  if (fromMs < nowMs) return fromMs;
  throw CommandExit.usage(`--from: expected a time before now, got "${text}"`);
}

function dropLabelFlags(names: readonly string[] = []): readonly string[] {
  const invalid = names.find((name) => name === '' || name === METRIC_NAME);
  if (invalid === undefined) return names;
  throw CommandExit.usage(`--drop-label: expected a label other than ${METRIC_NAME}, got "${invalid}"`);
}

/** The error does not quote the URL, because it may contain a password. */
function urlFlag(text: string): URL {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/u.test(url.protocol)) return url;
  throw CommandExit.usage('--url: expected an http or https URL such as http://victoria:8428');
}
