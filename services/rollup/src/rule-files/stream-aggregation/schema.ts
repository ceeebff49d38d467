import { parseGoDuration } from '@tandem/alertmanager/config';
import {
  count,
  FAILED,
  flag,
  omitEmpty,
  list,
  optional,
  parsed,
  struct,
  type StructOf,
  text,
  textMap,
  texts,
  type Type,
} from '@tandem/alertmanager/go-yaml';
import { formatProblem, parseSelector, type PromqlProblem, type Selector } from '@tandem/prometheus/promql';
import { success } from '@tandem/prometheus/series';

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
  parse: (written) => {
    const nanoseconds = parseGoDuration(written);
    return nanoseconds.ok ? success({ text: written, ms: nanoseconds.value / NANOSECONDS_PER_MS }) : nanoseconds;
  },
  format: (value) => value?.text ?? null,
});

const textOrTexts: Type<readonly string[]> = {
  ...texts,
  name: 'a string or a list of them',
  decode: (node, decoding) => {
    if (node.kind === 'list') return texts.decode(node, decoding, []);
    const one = text.decode(node, decoding, '');
    return one === FAILED ? FAILED : [one];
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
    const read = items.map((item) => {
      const written = decoding.read(text, item, '');
      if (written === FAILED) return FAILED;
      const selector = parseSelector(written);
      return selector.ok
        ? { text: written, selector: selector.value }
        : decoding.fail(item.at, describeParseError(written, selector.problem));
    });
    const good = read.filter((selector) => selector !== FAILED);
    return good.length === read.length ? good : FAILED;
  },
  encode: (value) => texts.encode(value.map((one) => one.text)),
};

/** Formats a parse error, with a hint for VictoriaMetrics' `or` extension. */
function describeParseError(written: string, problem: PromqlProblem): string {
  const hint = problem.message === 'unexpected "or"' ? ': use a list of selectors instead' : '';
  return `${formatProblem(written, problem)}${hint}`;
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
