import { CommandExit } from '@tandem/admin/command-exit';
import type { Answer } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { INTERRUPTED, withInterruption } from '@tandem/admin/terminal/interruption';
import { formatTable, printReport } from '@tandem/admin/terminal/output';
import { ProgressDisplay } from '@tandem/admin/terminal/progress';
import { formatTime } from '@tandem/admin/text/times';
import { counted, firstFew, printable } from '@tandem/admin/text/words';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { readHttpFile } from '@tandem/query-api/http-file';
import type { SeriesLayout } from '@tandem/rollup';
import {
  type Backfill,
  type BackfillResult,
  longWindowsIn,
  type Selection,
  selectionsOf,
} from '@tandem/rollup/backfill';
import { type RollupConfig, rollupSettings } from '@tandem/rollup/setup';
import { backfillFrom } from '@tandem/rollup/store-fill';
import { clusterLabelsOf, hasRuleSets, mayBringLongWindows, readRules, SetPlanner } from '@tandem/rule-sources';
import { formatDuration } from '@tandem/runtime/config';
import { oneLine } from '@tandem/runtime/http-client';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { createLogger } from '@tandem/runtime/telemetry';

import type { RollupHost } from './host.ts';
import type { BACKFILL } from './parameters.ts';
import { setsFor } from './stored-sets.ts';

const UNFILLED =
  'could not be filled, so windows over that time are incomplete: check how long the store keeps raw samples and how ' +
  'far back it lets a query look, or leave that time out with --from';

type BackfillArguments = Arguments<typeof BACKFILL>;

/** Runs `tandem backfill`. The command fails if it is interrupted, or if the store lacks samples for part of the range. */
export async function runBackfill(args: BackfillArguments, host: RollupHost): Promise<Answer> {
  const { url, dropLabels, fromMs = 0 } = args;
  check(args);
  const http = readHttpFile(args.httpFile, '--http.config.file');
  const config = host.config();
  const tenant = args.tenant ?? config.ingest.default_tenant;
  const logger = createLogger({ level: 'warn', format: config.log.format });
  const ofFiles = readRules(config, logger);
  // Rule sets may have long windows too, and only the log has those.
  const sets = mayBringLongWindows(config.rollup)
    ? await withInterruption((signal) => host.withLog((access) => setsFor(tenant, access, signal), 'read'))
    : [];
  const { groups } = sets.length === 0 ? ofFiles : new SetPlanner(config).plan(sets);
  const selections = selectionsOf(groups, !args.reevaluate);
  if (selections.length === 0) return noWindows(config, tenant);
  const labels = await host.pairLabels(tenant);
  const store = { ...http, url, dropLabels, ingest: config.ingest, sentTenant: args.tenant, labels, logger };
  const task = { selections, tenant, fromMs, windows: longWindowsIn(groups), settings: rollupSettings(config) };
  return withInterruption((signal) =>
    host.withLog(
      async ({ log }) => {
        const layout = (): SeriesLayout => ({
          version: log.layoutVersion,
          spread: log.spread ?? config.stream.spread,
          byLabels: clusterLabelsOf(config.dedup),
        });
        const { backfill, client } = backfillFrom(
          { ...store, version: host.version },
          { ...task, log, layout, signal },
        );
        return fill(backfill, { tenant, selections, address: client.address }, args).finally(() => client.close());
      },
      args.dryRun ? 'read' : 'write',
    ),
  );
}

interface Subject {
  readonly tenant: string;
  readonly selections: readonly Selection[];
  readonly address: string;
}

async function fill(
  backfill: Backfill,
  { tenant, selections, address }: Subject,
  { dryRun, force }: BackfillArguments,
): Promise<Answer> {
  const [from, to] = [backfill.range.fromMs, backfill.range.toMs].map(formatTime);
  const headline = `${dryRun ? 'would fill' : 'filling'} the long windows of tenant ${tenant} from ${address}`;
  printReport({ text: '', notes: [`${headline}, ${from} to ${to}`] });
  const run = await backfill.prepare(force);
  const reads = selections.map(({ kind, reachMs, text }) => ({ kind, window: formatDuration(reachMs), query: text }));
  if (dryRun) {
    const rows = reads.map(({ kind, window, query }) => [kind, window, oneLine(query)]);
    return { result: { tenant, from, to, reads }, text: formatTable(['KIND', 'WINDOW', 'QUERY'], rows) };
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
  const problems = finished ? [] : [INTERRUPTED];
  if (finished && samples + spansKept === 0) problems.push('nothing was filled: check --url, --tenant and --from');
  else if (finished && spansUnfilled > 0) problems.push(`${counted(spansUnfilled, 'half hour')} ${UNFILLED}`);
  return {
    result: { tenant, from, to: formatTime(toMs), reads, finished, samples, ...spans, gaps, warnings },
    text: `wrote ${counted(samples, 'sample')} up to ${formatTime(toMs)}${kept}`,
    notes: [...warnings.map((warning) => `warning: ${printable(warning)}`), ...problems],
    exitCode: problems.length === 0 ? EXIT_CODES.clean : EXIT_CODES.failed,
  };
}

function gapWarning({ query, ranges }: BackfillResult['gaps'][number]): string {
  const total = formatDuration(ranges.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0));
  const times = ranges.map(({ fromMs, toMs }) => `${formatTime(fromMs)} to ${formatTime(toMs)}`);
  return `the store has no samples for ${oneLine(query)} in ${total}: ${firstFew(times, 3)}`;
}

function noWindows({ rollup }: RollupConfig, tenant: string): Answer {
  const reason =
    rollup.rule_files.length === 0 && !hasRuleSets(rollup)
      ? 'rollup.rule_files is empty; pass the configuration of the services with --config.file'
      : `no rule looks back further than rollup.max_window (${formatDuration(rollup.max_window)})`;
  return {
    result: { tenant, reads: [], finished: true, samples: 0 },
    text: '',
    notes: [`there are no long windows to fill: ${reason}`],
    exitCode: rollup.rule_files.length === 0 && !hasRuleSets(rollup) ? EXIT_CODES.usage : EXIT_CODES.clean,
  };
}

function check({ url, fromMs = 0, nowMs, dropLabels }: BackfillArguments): void {
  // The error does not quote the URL, because it may contain a password.
  if (!/^https?:$/u.test(URL.parse(url)?.protocol ?? '')) {
    throw CommandExit.usage('--url: expected an http or https URL such as http://victoria:8428');
  }
  if (fromMs >= nowMs) throw CommandExit.usage(`--from: expected a time before now, got ${formatTime(fromMs)}`);
  const invalid = dropLabels.find((name) => name === '' || name === METRIC_NAME);
  if (invalid !== undefined) {
    throw CommandExit.usage(`--drop-label: expected a label other than ${METRIC_NAME}, got "${invalid}"`);
  }
}
