import {
  Decoding,
  DecodingAborted,
  FAILED,
  flag,
  fraction,
  omitEmpty,
  parsed,
  type Problem,
  readDocument,
  struct,
  type StructOf,
  text,
  textMap,
  texts,
} from '@tandem/go/yaml';
import { failure, success } from '@tandem/prometheus/series';
import { parseTime } from '@tandem/runtime/config';

import { duration, listSkippingEmpty } from './files/schema.ts';

/** RFC 3339 or Unix seconds, in Unix ms. */
const time = parsed<number>({
  name: 'a time',
  zero: 0,
  isZero: (timeMs) => timeMs === 0,
  parse: (written) => {
    const timeMs = parseTime(written);
    return timeMs === undefined ? failure(`expected RFC 3339 or Unix seconds, got "${written}"`) : success(timeMs);
  },
  format: (timeMs) => new Date(timeMs).toISOString(),
});

const seriesFields = { series: omitEmpty(text), values: omitEmpty(text) };
const alertFields = { exp_labels: omitEmpty(textMap), exp_annotations: omitEmpty(textMap) };
const sampleFields = { labels: omitEmpty(text), value: omitEmpty(fraction), histogram: omitEmpty(text) };

const alertTestFields = {
  eval_time: omitEmpty(duration),
  alertname: omitEmpty(text),
  exp_alerts: omitEmpty(listSkippingEmpty(struct({ name: 'an expected alert', fields: alertFields }))),
};

const expressionTestFields = {
  expr: omitEmpty(text),
  eval_time: omitEmpty(duration),
  exp_samples: omitEmpty(listSkippingEmpty(struct({ name: 'an expected sample', fields: sampleFields }))),
};

const testFields = {
  name: omitEmpty(text),
  interval: omitEmpty(duration),
  start_timestamp: omitEmpty(time),
  input_series: omitEmpty(listSkippingEmpty(struct({ name: 'an input series', fields: seriesFields }))),
  alert_rule_test: omitEmpty(listSkippingEmpty(struct({ name: 'a test of alerts', fields: alertTestFields }))),
  promql_expr_test: omitEmpty(
    listSkippingEmpty(struct({ name: 'a test of an expression', fields: expressionTestFields })),
  ),
  external_labels: omitEmpty(textMap),
  external_url: omitEmpty(text),
};

const fileFields = {
  rule_files: omitEmpty(texts),
  evaluation_interval: omitEmpty(duration),
  group_eval_order: omitEmpty(texts),
  fuzzy_compare: omitEmpty(flag),
  tests: omitEmpty(listSkippingEmpty(struct({ name: 'a test', fields: testFields }))),
};

const testFile = struct({
  name: 'a test file',
  fields: fileFields,
  finish: (file, refuse) => {
    const repeated = file.group_eval_order.find((name, at, all) => all.indexOf(name) < at);
    if (repeated !== undefined) refuse(`group name repeated in evaluation order: ${repeated}`, 'group_eval_order');
    return file;
  },
});

export type AlertTest = StructOf<typeof alertTestFields>;
export type ExpressionTest = StructOf<typeof expressionTestFields>;
export type UnitTest = StructOf<typeof testFields>;

export interface TestFile extends StructOf<typeof fileFields> {
  /** Returns the line of a test, or of one of its parts. */
  readonly lineOf: (part: object) => number;
}

export type TestFileOutcome =
  | { readonly ok: true; readonly file: TestFile }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/** Reads a file for `promtool test rules`. */
export function readTestFile(content: string): TestFileOutcome {
  const document = readDocument(content);
  if (!document.ok) return { ok: false, problems: [document.problem] };
  const decoding = new Decoding();
  try {
    const file =
      document.root === undefined ? testFile.zero() : decoding.read(testFile, document.root, testFile.zero());
    if (file !== FAILED) return { ok: true, file: { ...file, lineOf: (part) => decoding.positionOf(part).line } };
  } catch (error) {
    if (!(error instanceof DecodingAborted)) throw error;
    decoding.fail(error.at, error.message);
  }
  return { ok: false, problems: decoding.problems };
}
