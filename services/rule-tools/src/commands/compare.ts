import { CommandExit } from '@tandem/admin/command-exit';
import type { Answer } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { ProgressDisplay } from '@tandem/admin/terminal/progress';
import { printable } from '@tandem/admin/text/words';
import type { Label, Matcher } from '@tandem/prometheus/series';
import { METRIC_NAME, parseSelector } from '@tandem/promql/syntax';
import { QueryClient } from '@tandem/rollup/backfill';
import { readHttpFile, tenantHeaderOf } from '@tandem/rollup/setup';
import { TandemError } from '@tandem/runtime/errors';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { compare } from '../compare/compare.ts';
import { LOOKBACK_MS, type Span } from '../compare/copy.ts';
import { type Queries, queriesIn } from '../compare/queries.ts';
import { OverLimit, Server } from '../compare/server.ts';
import { readQueryFiles } from '../savings/read-files.ts';
import { comparisonJson, comparisonText } from './compare-report.ts';
import type { COMPARE } from './parameters.ts';

type CompareArguments = Arguments<typeof COMPARE>;

const MAX_RANGE_MS = 24 * 3_600_000;
const EXIT_CODE_OF = { pass: EXIT_CODES.clean, fail: EXIT_CODES.failed, unknown: EXIT_CODES.incomplete };
const API_PATH = /\/api\/v1\/(?:write|push|receive|query)\/?$/u;
const TENANCY = { tenant_header: 'X-Scope-OrgID', default_tenant: '' };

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
  };
  // The samples around the range show whether a series goes on beyond its ends.
  const span = { fromMs: range.fromMs - LOOKBACK_MS, toMs: Math.min(nowMs, range.toMs + LOOKBACK_MS) };
  const ending = new AbortController();
  const servers = connect(args, span, version, ending.signal);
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
      onProgress: (progress, series) => display.update(progress, `${series} series read`),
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

function connect(args: CompareArguments, span: Span, version: string, signal: AbortSignal): readonly Server[] {
  const given = args.servers.map(named).map(({ name, value }, at) => {
    const url = URL.parse(value);
    // The error does not quote the URL, because it may contain a password.
    if (url === null || !/^https?:$/u.test(url.protocol))
      throw CommandExit.usage(`server ${at + 1}: expected an http or https URL such as store=http://victoria:8428`);
    if (API_PATH.test(url.pathname))
      throw CommandExit.usage(`server ${at + 1}: expected the part of its query URL before /api/v1/query`);
    return { name: name || url.host, url };
  });
  const names = given.map(({ name }) => name);
  const repeated = names.find((name, at) => names.indexOf(name) !== at);
  if (repeated !== undefined)
    throw CommandExit.usage(`two servers are called ${repeated}: name them, as in old=<url> new=<url>`);
  const files = perServer('--http.config.file', args.httpFiles, names);
  const tenants = perServer('--tenant', args.tenants, names);
  const identities = given.map(({ url }, at) =>
    JSON.stringify([url.href.replace(/\/+$/u, ''), files[at], tenants[at]]),
  );
  if (new Set(identities).size < given.length)
    throw CommandExit.usage('two servers have the same URL, tenant and credentials, so comparing them proves nothing');
  return given.map(({ name, url }, at) => {
    const { http, timeoutMs } = readHttpFile(files[at], '--http.config.file');
    const client = new QueryClient({
      url,
      http,
      timeoutMs,
      signal,
      urlName: 'the URL',
      headers: tenantHeaderOf(TENANCY, http, tenants[at]),
      userAgent: `tandem/${version}`,
      now: Date.now,
      onRetry: (problem) => process.stderr.write(`warning: ${name}: ${printable(problem)}\n`),
    });
    return new Server(name, client, span);
  });
}

/** A value without a server's name is for all servers that have none of their own. */
function perServer(
  flag: string,
  texts: readonly string[],
  servers: readonly string[],
): readonly (string | undefined)[] {
  const values = new Map<string, string>();
  for (const { name, value } of texts.map(named)) {
    if (name !== '' && !servers.includes(name))
      throw CommandExit.usage(`${flag}: no server is called ${name}; there are ${servers.join(', ')}`);
    if (values.has(name) || value === '')
      throw CommandExit.usage(
        `${flag}: expected one value for each server, as in ${flag} ${servers.at(-1) ?? ''}=<value>`,
      );
    values.set(name, value);
  }
  return servers.map((server) => values.get(server) ?? values.get(''));
}

/** Splits `name=value`. The name is empty if there is none. */
function named(text: string): Label {
  const [, name = '', value = text] = /^([\w.:-]+)=(.*)$/su.exec(text) ?? [];
  return { name, value };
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
  const queries = queriesIn(readQueryFiles(patterns));
  if (queries.read.length > 0) return queries;
  throw CommandExit.usage(['--queries: these files have no query that reads a series', ...queries.unread].join('\n'));
}
