import { CommandExit } from '@tandem/admin/command-exit';
import { unreadableFiles } from '@tandem/admin/unreadable-files';
import { duration, formatProblem, parseConfig } from '@tandem/runtime/config';
import type { HttpConfig } from '@tandem/runtime/http-client';
import { httpConfigOf, httpKeys, httpRules } from '@tandem/runtime/http-config';
import { z } from 'zod';

/** Prometheus ends a query after two minutes, and its message is more useful than a timeout here. */
const timeout = duration({ min: '100ms', max: '1h' }).default(150_000);
const httpFile = z.strictObject({ ...httpKeys, timeout }).check(...httpRules);

/**
 * Reads a file with the HTTP keys of a target.
 *
 * @param option the flag or key that names it
 * @throws {CommandExit} 2, listing every problem
 */
export function readHttpFile(
  file: string | undefined,
  option: string,
): { readonly http: HttpConfig; readonly timeoutMs: number } {
  const sources = file === undefined ? { argv: [], env: {} } : { argv: [`--config.file=${file}`], env: process.env };
  const outcome = parseConfig(httpFile, sources);
  const problems = outcome.ok ? unreadableFiles(outcome.config) : outcome.problems;
  if (!outcome.ok || problems.length > 0) {
    throw CommandExit.usage(problems.map((problem) => `${option}: ${formatProblem(problem)}`).join('\n'));
  }
  const { config } = outcome;
  return { http: httpConfigOf(config), timeoutMs: config.remote_timeout ?? config.timeout };
}
