/** A numbered case from VictoriaMetrics' own stream aggregation tests. */
export interface Row {
  readonly row: string;
  readonly config: string;
  readonly windows: readonly string[];
  readonly windowMs?: number;
  /** The value in each window, with `·` for none. */
  readonly expected: Readonly<Record<string, string>>;
}

/** The input of most rows. */
const B = `
foo{abc="123"} 4
bar 5
foo{abc="123"} 8.5
foo{abc="456",de="fg"} 8`;
const COUNTING = 'outputs: [count_samples, sum_samples, count_series]';
const DASHES = `{action: replace_all, source_labels: [__name__], regex: ":|_", replacement: "-", target_label: __name__}`;
const COUNTERS = `
foo 123
bar{baz="qwe"} 1.32
bar{baz="qwe"} 4.34
bar{baz="qwe"} 2
foo{baz="qwe"} -5
bar{baz="qwer"} 343
bar{baz="qwer"} 344
foo{baz="qwe"} 10`;
const GROWING = ['foo 5\nbar 200', 'foo 10\nbar 201', '', 'foo 7\nbar 205'];
const CPU = `${['12.5', '13.3', '13', '12', '14', '25'].map((value) => `cpu{cpu="1"} ${value}`).join('\n')}\ncpu{cpu="2"} 90`;
const SUMMED = ['foo 1\nfoo 2\nfoo{bar="baz"} 2', 'foo 4', '', '', 'foo 6', '', ''];

/** Builds the expected sample count, sum and series count of each group. */
function counts(groups: Readonly<Record<string, string>>, suffix: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(groups).flatMap(([group, numbers]) => {
      const [, metric = '', labels = ''] = /^([^{]*)(.*)$/u.exec(group) ?? [];
      const outputs = ['count_samples', 'sum_samples', 'count_series'];
      return numbers.split(' ').map((number, index) => [`${metric}${suffix}_${outputs[index] ?? ''}${labels}`, number]);
    }),
  );
}

export const ROWS: readonly Row[] = [
  { row: '1: an empty list gives nothing', config: '', windows: [B], expected: {} },
  {
    row: '2: without by, each series is a group; last is the newest, not the last to arrive',
    config: '[{interval: 1m, outputs: [count_samples, sum_samples, count_series, last]}]',
    windows: [`foo{abc="123"} 4\nbar 34 10\nbar 5 11\nfoo{abc="123"} 8.5\nfoo{abc="456",de="fg"} 8`],
    expected: {
      ...counts({ bar: '2 39 1', 'foo{abc="123"}': '2 12.5 1', 'foo{abc="456",de="fg"}': '1 8 1' }, ':1m'),
      'bar:1m_last': '5',
      'foo:1m_last{abc="123"}': '8.5',
      'foo:1m_last{abc="456",de="fg"}': '8',
    },
  },
  {
    row: '2, unlike vmagent: an out-of-order sample is ignored',
    config: '[{interval: 1m, outputs: [sum_samples, last]}]',
    windows: ['bar 5 11\nbar 34 10'],
    expected: { 'bar:1m_sum_samples': '5', 'bar:1m_last': '5' },
  },
  {
    row: '3: by __name__ is by metric, and not in the name',
    config: `[{interval: 1m, by: [__name__], ${COUNTING}}]`,
    windows: [B],
    expected: counts({ foo: '3 20.5 2', bar: '1 5 1' }, ':1m'),
  },
  {
    row: '4: by labels that are not there',
    config: `[{interval: 1m, by: [foo, bar], ${COUNTING}}]`,
    windows: [B],
    expected: counts({ foo: '3 20.5 2', bar: '1 5 1' }, ':1m_by_bar_foo'),
  },
  ...['[abc]', '[abc, abc]'].map((by, index) => ({
    row: `${5 + index}: by ${by}`,
    config: `[{interval: 1m, by: ${by}, ${COUNTING}}]`,
    windows: [B],
    expected: counts({ bar: '1 5 1', 'foo{abc="123"}': '2 12.5 1', 'foo{abc="456"}': '1 8 1' }, ':1m_by_abc'),
  })),
  {
    row: '7: without a label that is not there',
    config: `[{interval: 1m, without: [foo], ${COUNTING}}]`,
    windows: [B],
    expected: counts(
      { bar: '1 5 1', 'foo{abc="123"}': '2 12.5 1', 'foo{abc="456",de="fg"}': '1 8 1' },
      ':1m_without_foo',
    ),
  },
  {
    row: '8: without a label',
    config: `[{interval: 1m, without: [abc], ${COUNTING}}]`,
    windows: [B],
    expected: counts({ bar: '1 5 1', foo: '2 12.5 1', 'foo{de="fg"}': '1 8 1' }, ':1m_without_abc'),
  },
  {
    row: '9: without the name of the metric',
    config: `[{interval: 1m, without: [__name__], ${COUNTING}}]`,
    windows: [B],
    expected: counts({ '': '1 5 1', '{abc="123"}': '2 12.5 1', '{abc="456",de="fg"}': '1 8 1' }, ':1m'),
  },
  {
    row: '10: input is dropped',
    config: `[{interval: 1m, without: [abc], ${COUNTING}, input_relabel_configs: [{if: foo, action: drop}]}]`,
    windows: [B],
    expected: counts({ bar: '1 5 1' }, ':1m_without_abc'),
  },
  {
    row: '11: output is renamed, dropped, and gets a label',
    config: `[{interval: 1m, without: [abc], ${COUNTING}, output_relabel_configs: [${DASHES},
      {action: drop, source_labels: [de], regex: fg}, {target_label: new, replacement: label}]}]`,
    windows: [B],
    expected: {
      'bar-1m-without-abc-count-samples{new="label"}': '1',
      'bar-1m-without-abc-sum-samples{new="label"}': '5',
      'bar-1m-without-abc-count-series{new="label"}': '1',
      'foo-1m-without-abc-count-samples{new="label"}': '2',
      'foo-1m-without-abc-sum-samples{new="label"}': '12.5',
      'foo-1m-without-abc-count-series{new="label"}': '1',
    },
  },
  {
    row: '12: nothing matches',
    config: `[{name: foobar, interval: 1m, match: '{non_existing_label!=""}', ${COUNTING}}]`,
    windows: [B],
    expected: {},
  },
  {
    row: '13: any selector of a list matches',
    config: `[{interval: 1m, by: [abc], match: ['foo{abc=~".+"}', '{non_existing_label!=""}'], ${COUNTING}}]`,
    windows: [B],
    expected: counts({ 'foo{abc="123"}': '2 12.5 1', 'foo{abc="456"}': '1 8 1' }, ':1m_by_abc'),
  },
  {
    row: '14: first samples do not count at the beginning',
    config: '[{interval: 1m, outputs: [total, total_prometheus, increase, increase_prometheus]}]',
    windows: ['foo 123'],
    expected: {
      'foo:1m_total': '0',
      'foo:1m_total_prometheus': '0',
      'foo:1m_increase': '0',
      'foo:1m_increase_prometheus': '0',
    },
  },
  {
    row: '14: first samples count with ignore_first_sample_interval: 0s',
    config: '[{interval: 1m, outputs: [total, total_prometheus], ignore_first_sample_interval: 0s}]',
    windows: ['foo 123\nbar{baz="qwe"} 4.34'],
    expected: {
      'foo:1m_total': '123',
      'bar:1m_total{baz="qwe"}': '4.34',
      'foo:1m_total_prometheus': '0',
      'bar:1m_total_prometheus{baz="qwe"}': '0',
    },
  },
  {
    row: '15: a late sample of a counter is ignored',
    config: '[{interval: 1m, outputs: [total]}]',
    windows: [COUNTERS.replace('1.32', '1.31 0').replace('4.34', '4.34 1').replace('"qwe"} 2', '"qwe"} 2 0')],
    expected: {
      'bar:1m_total{baz="qwe"}': '3.03',
      'bar:1m_total{baz="qwer"}': '1',
      'foo:1m_total': '0',
      'foo:1m_total{baz="qwe"}': '15',
    },
  },
  ...['total', 'total_prometheus', 'increase', 'increase_prometheus'].map((output) => ({
    row: `16: a decrease is a counter reset: ${output}`,
    config: `[{interval: 1m, outputs: [${output}]}]`,
    windows: [COUNTERS],
    expected: {
      [`bar:1m_${output}{baz="qwe"}`]: '5.02',
      [`bar:1m_${output}{baz="qwer"}`]: '1',
      [`foo:1m_${output}`]: '0',
      [`foo:1m_${output}{baz="qwe"}`]: '15',
    },
  })),
  {
    row: '17: counters are added up by metric',
    config: '[{interval: 1m, by: [__name__], outputs: [total, total_prometheus]}]',
    windows: [COUNTERS],
    expected: {
      'bar:1m_total': '6.02',
      'foo:1m_total': '15',
      'bar:1m_total_prometheus': '6.02',
      'foo:1m_total_prometheus': '15',
    },
  },
  {
    row: '18: a stale series starts over',
    config:
      '[{interval: 1m, outputs: [increase, increase_prometheus, total, total_prometheus], ignore_first_sample_interval: 0s}]',
    windows: GROWING,
    expected: {
      'bar:1m_increase': '200 1 · 205',
      'bar:1m_increase_prometheus': '0 1 · 0',
      'bar:1m_total': '200 201 · 205',
      'bar:1m_total_prometheus': '0 1 · 0',
      'foo:1m_increase': '5 5 · 7',
      'foo:1m_increase_prometheus': '0 5 · 0',
      'foo:1m_total': '5 10 · 7',
      'foo:1m_total_prometheus': '0 5 · 0',
    },
  },
  {
    row: '19: with staleness_interval: 2m a series survives a window without samples',
    config:
      '[{interval: 1m, outputs: [increase, increase_prometheus, total, total_prometheus], staleness_interval: 2m}]',
    windows: GROWING,
    expected: {
      'bar:1m_increase': '0 1 · 4',
      'bar:1m_increase_prometheus': '0 1 · 4',
      'bar:1m_total': '0 1 1 5',
      'bar:1m_total_prometheus': '0 1 1 5',
      'foo:1m_increase': '0 5 · 7',
      'foo:1m_increase_prometheus': '0 5 · 7',
      'foo:1m_total': '0 5 5 12',
      'foo:1m_total_prometheus': '0 5 5 12',
    },
  },
  {
    row: '20: sums, staleness 1m',
    config: '[{interval: 1m, outputs: [sum_samples, sum_samples_total]}]',
    windows: SUMMED,
    expected: {
      'foo:1m_sum_samples': '3 4 · · 6 · ·',
      'foo:1m_sum_samples_total': '3 7 · · 6 · ·',
      'foo:1m_sum_samples{bar="baz"}': '2 · · · · · ·',
      'foo:1m_sum_samples_total{bar="baz"}': '2 · · · · · ·',
    },
  },
  {
    row: '20: sums are 0 until they are stale',
    config: '[{interval: 1m, staleness_interval: 2m, outputs: [sum_samples, sum_samples_total]}]',
    windows: SUMMED,
    expected: {
      'foo:1m_sum_samples': '3 4 0 · 6 0 ·',
      'foo:1m_sum_samples_total': '3 7 7 · 6 6 ·',
      'foo:1m_sum_samples{bar="baz"}': '2 0 · · · · ·',
      'foo:1m_sum_samples_total{bar="baz"}': '2 2 · · · · ·',
    },
  },
  {
    row: '20: sums of five minutes',
    config: '[{interval: 5m, by: [bar], outputs: [sum_samples, sum_samples_total]}]',
    windows: SUMMED.slice(0, 5),
    expected: {
      'foo:5m_by_bar_sum_samples': '13',
      'foo:5m_by_bar_sum_samples_total': '13',
      'foo:5m_by_bar_sum_samples{bar="baz"}': '2',
      'foo:5m_by_bar_sum_samples_total{bar="baz"}': '2',
    },
  },
  {
    row: '21: min, max, avg, stddev, stdvar',
    config: '[{interval: 1m, match: "foo{abc=\\"123\\"}", outputs: [min, max, avg, stddev, stdvar]}]',
    windows: [B],
    expected: Object.fromEntries(
      Object.entries({ min: 4, max: 8.5, avg: 6.25, stddev: 2.25, stdvar: 5.0625 }).map(([output, value]) => [
        `foo:1m_${output}{abc="123"}`,
        String(value),
      ]),
    ),
  },
  {
    row: '21: of a single sample',
    config: '[{interval: 1m, match: bar, outputs: [min, max, avg, stddev, stdvar]}]',
    windows: [B],
    expected: { 'bar:1m_min': '5', 'bar:1m_max': '5', 'bar:1m_avg': '5', 'bar:1m_stddev': '0', 'bar:1m_stdvar': '0' },
  },
  {
    row: '22: buckets of VictoriaMetrics',
    config: '[{interval: 1m, outputs: [histogram_bucket]}]',
    windows: [CPU],
    expected: {
      'cpu:1m_histogram_bucket{cpu="1",vmrange="1.136e+01...1.292e+01"}': '2',
      'cpu:1m_histogram_bucket{cpu="1",vmrange="1.292e+01...1.468e+01"}': '3',
      'cpu:1m_histogram_bucket{cpu="1",vmrange="2.448e+01...2.783e+01"}': '1',
      'cpu:1m_histogram_bucket{cpu="2",vmrange="8.799e+01...1.000e+02"}': '1',
    },
  },
  {
    row: '22: buckets over series, which accumulate while the group exists',
    config: '[{interval: 1m, without: [cpu], outputs: [histogram_bucket]}]',
    windows: [CPU, 'cpu{cpu="1"} 13', '', 'cpu{cpu="1"} 13'],
    expected: {
      'cpu:1m_without_cpu_histogram_bucket{vmrange="1.136e+01...1.292e+01"}': '2 2 · ·',
      'cpu:1m_without_cpu_histogram_bucket{vmrange="1.292e+01...1.468e+01"}': '3 4 · 1',
      'cpu:1m_without_cpu_histogram_bucket{vmrange="2.448e+01...2.783e+01"}': '1 1 · ·',
      'cpu:1m_without_cpu_histogram_bucket{vmrange="8.799e+01...1.000e+02"}': '1 1 · ·',
    },
  },
  {
    row: '23: quantiles of series without samples are not repeated',
    config: '[{interval: 1m, outputs: ["quantiles(0, 0.5, 1)"]}]',
    windows: [CPU, 'cpu{cpu="2"} 4'],
    expected: {
      'cpu:1m_quantiles{cpu="1",quantile="0"}': '12 ·',
      'cpu:1m_quantiles{cpu="1",quantile="0.5"}': '13.3 ·',
      'cpu:1m_quantiles{cpu="1",quantile="1"}': '25 ·',
      'cpu:1m_quantiles{cpu="2",quantile="0"}': '90 4',
      'cpu:1m_quantiles{cpu="2",quantile="0.5"}': '90 4',
      'cpu:1m_quantiles{cpu="2",quantile="1"}': '90 4',
    },
  },
  {
    row: '23: quantiles over series',
    config: '[{interval: 1m, without: [cpu], outputs: ["quantiles(0, 0.5, 1)"]}]',
    windows: [CPU],
    expected: {
      'cpu:1m_without_cpu_quantiles{quantile="0"}': '12',
      'cpu:1m_without_cpu_quantiles{quantile="0.5"}': '13.3',
      'cpu:1m_without_cpu_quantiles{quantile="1"}': '90',
    },
  },
  {
    row: '24: rates by a label; a series with one sample has none',
    config: '[{interval: 1m, by: [cde], outputs: [rate_sum, rate_avg]}]',
    windows: [
      'foo{abc="123",cde="1"} 3\nfoo{abc="456",cde="1"} 8.5\nfoo 12 34',
      'foo{abc="123",cde="1"} 8\nfoo{abc="456",cde="1"} 11',
    ],
    expected: { 'foo:1m_by_cde_rate_sum{cde="1"}': '· 0.125', 'foo:1m_by_cde_rate_avg{cde="1"}': '· 0.0625' },
  },
  {
    row: '25: a late sample does not disturb a rate',
    config: '[{interval: 1m, outputs: [rate_sum]}]',
    windows: ['foo 1', 'foo 61', 'foo 31 -70\nfoo 91 0', 'foo 121'],
    expected: { 'foo:1m_rate_sum': '· 1 0.5 0.5' },
  },
  ...['1m', '2m'].map((staleness) => ({
    row: `26: rates over a window without samples, staleness ${staleness}`,
    config: `[{interval: 1m, by: [cde], staleness_interval: ${staleness}, enable_windows: true, outputs: [rate_sum, rate_avg]}]`,
    windows: [0, undefined, 120].map((base) =>
      base === undefined
        ? ''
        : ['123', '456', '777']
            .flatMap((abc, index) => [1, 2].map((value) => `foo{abc="${abc}",cde="1"} ${base + 2 * index + value}`))
            .join('\n'),
    ),
    expected: { 'foo:1m_by_cde_rate_sum{cde="1"}': '3 · 3', 'foo:1m_by_cde_rate_avg{cde="1"}': '1 · 1' },
  })),
  {
    row: '27: a duplicated or single sample has no rate',
    config: '[{interval: 1m, outputs: [rate_sum, rate_avg]}]',
    windows: ['foo 4 10\nfoo 4 10\nbar 5 10'],
    expected: {},
  },
  {
    row: '28: different values',
    config: '[{interval: 1m, outputs: [unique_samples]}]',
    windows: ['foo 1\nfoo 2\nfoo 1\nfoo 2\nfoo 3'],
    expected: { 'foo:1m_unique_samples': '3' },
  },
  {
    row: '28: keep_metric_names',
    config: '[{interval: 1m, keep_metric_names: true, outputs: [count_samples]}]',
    windows: [`${B}\nbar -34.3`],
    expected: { bar: '2', 'foo{abc="123"}': '2', 'foo{abc="456",de="fg"}': '1' },
  },
  {
    row: '28: drop_input_labels',
    config: '[{interval: 1m, keep_metric_names: true, drop_input_labels: [abc], outputs: [count_samples]}]',
    windows: [`${B}\nbar -34.3`],
    expected: { bar: '2', foo: '2', 'foo{de="fg"}': '1' },
  },
  {
    row: '29: only the newest sample of a series in each dedup_interval counts',
    config: '[{interval: 1m, dedup_interval: 30s, outputs: [sum_samples]}]',
    windows: [COUNTERS],
    expected: {
      'bar:1m_sum_samples{baz="qwe"}': '2',
      'bar:1m_sum_samples{baz="qwer"}': '344',
      'foo:1m_sum_samples': '123',
      'foo:1m_sum_samples{baz="qwe"}': '10',
    },
  },
  {
    row: '30: a sum over windows never falls',
    config: '[{interval: 1m, keep_metric_names: true, enable_windows: true, outputs: [sum_samples_total]}]',
    windows: ['delta 1', 'delta 1', 'delta 1', 'delta 1'],
    expected: { delta: '1 2 3 4' },
  },
];
