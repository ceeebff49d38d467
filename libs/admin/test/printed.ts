import { readArguments } from '../src/operation/arguments.ts';
import type { Answer } from '../src/operation/operation.ts';
import { type Arguments, nameOf, type Parameters } from '../src/operation/parameters.ts';
import { type Report, reportOf } from '../src/terminal/output.ts';

/** Turns an implementation into what its command prints. The query says whether that is JSON. */
export function printed<Log, Topics, Query, Rest extends unknown[]>(
  answer: (log: Log, topics: Topics, query: Query, ...rest: Rest) => Promise<Answer>,
): (log: Log, topics: Topics, query: Query & { readonly json: boolean }, ...rest: Rest) => Promise<Report> {
  return async (log, topics, query, ...rest) => reportOf(await answer(log, topics, query, ...rest), query.json);
}

/** Texts by the names of their parameters. */
export type Flags = Readonly<Record<string, string | readonly string[]>>;

/** Reads arguments as a command does. */
export function argumentsOf<Declared extends Parameters>(
  parameters: Declared,
  flags: Flags,
  nowMs = 0,
): Arguments<Declared> {
  return readArguments(parameters, { textsOf: (one) => [flags[nameOf(one)] ?? []].flat(), nowMs, example: 'tandem' });
}

/** A query, and whether its answer is printed as JSON. */
export type WithJson<Query> = Query & { readonly json: boolean };
