import { parseGoDuration } from '@tandem/go/time';
import {
  count,
  FAILED,
  flag,
  list,
  omitEmpty,
  optional,
  parsed,
  struct,
  type StructOf,
  text,
  textMap,
  texts,
  type Type,
} from '@tandem/go/yaml';
import { success } from '@tandem/prometheus/series';
import { formatProblem, parseSelector, type PromqlProblem, type Selector } from '@tandem/promql/syntax';

/** A duration with its source text. */
export interface WrittenDuration {
  readonly text: string;
  readonly ms: number;
}

const NANOSECONDS_PER_MS = 1e6;

/** An optional Go duration. */
const duration = parsed<WrittenDuration | undefined>({
  name: 'a duration',
  zero: undefined,
  isZero: (value) => value === undefined,
  parse: (source) => {
    const nanoseconds = parseGoDuration(source);
    return nanoseconds.ok ? success({ text: source, ms: nanoseconds.value / NANOSECONDS_PER_MS }) : nanoseconds;
  },
  format: (value) => value?.text ?? null,
});

const textOrTexts: Type<readonly string[]> = {
  ...texts,
  name: 'a string or a list of them',
  decode: (node, decoding) => {
    if (node.kind === 'list') return texts.decode(node, decoding, []);
    const item = text.decode(node, decoding, '');
    return item === FAILED ? FAILED : [item];
  },
};

/** A series selector with its source text. */
interface WrittenSelector {
  readonly text: string;
  readonly selector: Selector;
}

/** One series selector or a list of alternatives. */
const selectors: Type<readonly WrittenSelector[]> = {
  name: 'a series selector or a list of them',
  zero: () => [],
  isZero: (value) => value.length === 0,
  decode: (node, decoding) => {
    const items = node.kind === 'list' ? node.items : [node];
    const results = items.map((item) => {
      const source = decoding.read(text, item, '');
      if (source === FAILED) return FAILED;
      const selector = parseSelector(source);
      return selector.ok
        ? { text: source, selector: selector.value }
        : decoding.fail(item.at, describeParseError(source, selector.problem));
    });
    const valid = results.filter((selector) => selector !== FAILED);
    return valid.length === results.length ? valid : FAILED;
  },
  encode: (value) => texts.encode(value.map((item) => item.text)),
};

/** Formats a parse error, with a hint for VictoriaMetrics' `or` extension. */
function describeParseError(source: string, problem: PromqlProblem): string {
  const hint = problem.message === 'unexpected identifier "or"' ? ': use a list of selectors instead' : '';
  return `${formatProblem(source, problem)}${hint}`;
}

const relabelFields = {
  if: omitEmpty(selectors),
  action: omitEmpty(text),
  source_labels: omitEmpty(texts),
  separator: omitEmpty(optional(text)),
  target_label: omitEmpty(text),
  regex: omitEmpty(optional(textOrTexts)),
  modulus: omitEmpty(count),
  replacement: omitEmpty(optional(text)),
  match: omitEmpty(text),
  labels: omitEmpty(textMap),
};

export type RelabelNode = StructOf<typeof relabelFields>;

const relabelConfigs: Type<readonly RelabelNode[]> = list<RelabelNode>(
  struct({ name: 'a relabeling rule', fields: relabelFields }),
);

const aggregationFields = {
  name: omitEmpty(text),
  match: omitEmpty(selectors),
  interval: omitEmpty(duration),
  no_align_flush_to_interval: omitEmpty(flag),
  flush_on_shutdown: omitEmpty(flag),
  dedup_interval: omitEmpty(duration),
  staleness_interval: omitEmpty(duration),
  ignore_first_sample_interval: omitEmpty(duration),
  outputs: omitEmpty(texts),
  keep_metric_names: omitEmpty(flag),
  ignore_old_samples: omitEmpty(flag),
  ignore_first_intervals: omitEmpty(count),
  by: omitEmpty(texts),
  without: omitEmpty(texts),
  drop_input_labels: omitEmpty(texts),
  input_relabel_configs: omitEmpty(relabelConfigs),
  output_relabel_configs: omitEmpty(relabelConfigs),
  enable_windows: omitEmpty(flag),
};

export type AggregationNode = StructOf<typeof aggregationFields>;

/** The schema of a `-remoteWrite.streamAggr.config` file in vmagent 1.150. */
export const aggregationFile: Type<readonly AggregationNode[]> = list<AggregationNode>(
  struct({ name: 'a stream aggregation', fields: aggregationFields }),
);
