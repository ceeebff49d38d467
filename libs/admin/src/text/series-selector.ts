import { METRIC_NAME, parseSelector as parsePromql } from '@tandem/promql/syntax';

import type { Matchers } from './series.ts';

type SelectorResult =
  | { readonly ok: true; readonly matchers: Matchers }
  | { readonly ok: false; readonly problem: string };

/** Parses a PromQL selector that has only `=` matchers. */
export function parseSelector(text: string): SelectorResult {
  // The name is taken off first, because a metric may be called `offset` or `inf`, which PromQL reserves.
  const [lead = '', metric] = /^\s*([a-zA-Z_:][\w:]*)\s*(?=\{|$)/u.exec(text) ?? [];
  const parsed = parsePromql(
    ' '.repeat(lead.length) + (metric !== undefined && lead === text ? '{}' : text.slice(lead.length)),
  );
  if (!parsed.ok) {
    const { message, span } = parsed.problem;
    return { ok: false, problem: `${message}, at column ${span.from + 1}` };
  }
  const matchers = new Map(metric === undefined ? [] : [[METRIC_NAME, metric]]);
  for (const { name, type, value } of parsed.value.matchers) {
    const label = JSON.stringify(name);
    // PromQL allows these two, but no series can have them.
    if (name === '') return { ok: false, problem: 'invalid label name: ""' };
    if (value.includes('\uFFFD') && !/\uFFFD|\\ufffd/iu.test(text))
      return { ok: false, problem: `the value of ${label} is not valid UTF-8` };
    if (type !== '=') return { ok: false, problem: `expected "=" after ${label}: other matchers are not supported` };
    if ((matchers.get(name) ?? value) !== value) return { ok: false, problem: `${label} has two different values` };
    matchers.set(name, value);
  }
  return { ok: true, matchers };
}
