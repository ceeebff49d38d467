import { httpConfigOf, httpKeys, httpRules } from '@tandem/runtime/http-config';
import { duration, formatProblem, parseConfig } from '@tandem/runtime/config';
import type { HttpConfig } from '@tandem/runtime/http-client';
import { z } from 'zod';

import { CommandExit } from '../../command-exit.ts';
import { unreadableFiles } from '../../setup/config/load.ts';

/** Prometheus ends a query after two minutes, and its message is more useful than a timeout here. */
const timeout = duration({ min: '100ms', max: '1h' }).default(150_000);
const httpFile = z.strictObject({ ...httpKeys, timeout }).check(...httpRules);

/** Parses `--url`. The error does not quote it, because it may contain a password. */
export function urlFlag(text: string): URL {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/u.test(url.protocol)) return url;
  throw CommandExit.usage('--url: expected an http or https URL such as http://victoria:8428');
}

/** Reads `--http.config.file`. @throws {CommandExit} 2, listing every problem */
export function httpFileFlag(file: string | undefined): { readonly http: HttpConfig; readonly timeoutMs: number } {
  const sources = file === undefined ? { argv: [], env: {} } : { argv: [`--config.file=${file}`], env: process.env };
  const outcome = parseConfig(httpFile, sources);
  const problems = outcome.ok ? unreadableFiles(outcome.config) : outcome.problems;
  if (!outcome.ok || problems.length > 0) {
    const lines = problems.map((problem) => `--http.config.file: ${formatProblem(problem)}`);
    throw CommandExit.usage(lines.join('\n'));
  }
  const { config } = outcome;
  return { http: httpConfigOf(config), timeoutMs: config.remote_timeout ?? config.timeout };
}
