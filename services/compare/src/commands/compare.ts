import { randomInt } from 'node:crypto';

import { CommandExit } from '@tandem/admin/command-exit';
import type { Answer } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { readFiles } from '@tandem/admin/read-files';
import { ProgressDisplay } from '@tandem/admin/terminal/progress';
import { printable } from '@tandem/admin/text/words';
import type { Label, Matcher } from '@tandem/prometheus/series';
import { METRIC_NAME, parseSelector } from '@tandem/promql/syntax';
import { TandemError } from '@tandem/runtime/errors';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { LOOKBACK_MS, type Span } from '../judge/copy.ts';
import { type Queries, queriesIn } from '../sample/queries.ts';
import { OverLimit, Server } from '../servers/server.ts';
import { compare } from '../verdict/compare.ts';
import { connect, named } from './connect.ts';
import type { COMPARE } from './parameters.ts';
import { comparisonJson, comparisonText } from './report.ts';

type CompareArguments = Arguments<typeof COMPARE>;

const MAX_RANGE_MS = 24 * 3_600_000;
const EXIT_CODE_OF = { pass: EXIT_CODES.clean, fail: EXIT_CODES.failed, unknown: EXIT_CODES.incomplete };

/** Runs `tandem compare`. */
export async function runCompare(args: CompareArguments, { version }: { readonly version: string }): Promise<Answer> {
  const { nowMs, ignoredLabels } = args;
  if (ignoredLabels.includes(METRIC_NAME))
    throw CommandExit.usage(`--ignore-label: expected a label other than ${METRIC_NAME}`);
  const range = rangeOf(args);
  const wanted = {
    match: args.match.map(matchersOf),
    queries: queriesOf(args.queries),
    externalLabels: args.externalLabels.map(labelOf),
    maxSeries: args.series,
    seed: args.seed ?? randomInt(1, 1_000_000),
  };
  // The samples around the range show whether a series goes on beyond its ends.
  const span = { fromMs: range.fromMs - LOOKBACK_MS, toMs: Math.min(nowMs, range.toMs + LOOKBACK_MS) };
  const ending = new AbortController();
  const servers = connect(args, version, ending.signal).map(
    ({ name, client }) => new Server(name, client, range, span),
  );
  const store = servers.at(-1);
  if (store === undefined || servers.length < 2)
    throw CommandExit.usage('expected at least two servers: the references first, and then the store to check');
  const display = new ProgressDisplay(process.stderr, () => performance.now());
  try {
    const comparison = await compare({
      ...wanted,
      range,
      nowMs,
      ignoredLabels,
      store,
      references: servers.slice(0, -1),
      onProgress: (done, doing) => display.update({ done, total: 1 }, doing),
    });
    return {
      result: comparisonJson(comparison, span.toMs),
      text: comparisonText(comparison, span.toMs),
      exitCode: EXIT_CODE_OF[comparison.verdict],
    };
  } catch (error) {
    if (!(error instanceof TandemError || error instanceof OverLimit)) throw error;
    return {
      result: { verdict: 'unknown', doubts: [error.message] },
      text: `UNKNOWN: ${printable(error.message)}`,
      exitCode: EXIT_CODE_OF.unknown,
    };
  } finally {
    display.clear();
    ending.abort();
    await Promise.all(servers.map((server) => server.close()));
  }
}

function rangeOf({ fromMs, toMs, nowMs }: CompareArguments): Span {
  if (toMs > nowMs) throw CommandExit.usage('--to: expected a time that is not in the future');
  if (fromMs >= toMs)
    throw CommandExit.usage('--from: expected a time before --to, which is 3 minutes ago unless you set it');
  if (toMs - fromMs > MAX_RANGE_MS)
    throw CommandExit.usage('--from: expected at most 24h before --to; compare a longer time day by day');
  return { fromMs, toMs };
}

function labelOf(text: string): Label {
  const label = named(text);
  if (label.name === '' || label.value === '')
    throw CommandExit.usage(`--external-label: expected name=value, got "${text}"`);
  return label;
}

function matchersOf(text: string): readonly Matcher[] {
  const parsed = parseSelector(text);
  if (!parsed.ok)
    throw CommandExit.usage(`--match: ${parsed.problem.message}, in ${text}; a selector looks like '{cluster="prod"}'`);
  return parsed.value.matchers;
}

function queriesOf(patterns: readonly string[]): Queries | undefined {
  if (patterns.length === 0) return undefined;
  const queries = queriesIn(readFiles(patterns));
  if (queries.read.length > 0) return queries;
  throw CommandExit.usage(['--queries: these files have no query that reads a series', ...queries.unread].join('\n'));
}
