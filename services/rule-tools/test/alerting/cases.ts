// Alerting rules with the results that Prometheus gives, as unit tests in promtool's format.

interface AlertingCase {
  readonly name: string;
  readonly rules: object;
  readonly test: object;
}

const NODE = { job: 'node', instance: 'db.example.org:9100' };
const SERIES = {
  'load{job="node",instance="db.example.org:9100"}': '1234.5x3',
  'disk{instance="db.example.org:9100",device="sdb"}': '0+120x3',
  'disk{instance="db.example.org:9100",device="sda"}': '0+60x3',
  'disk{instance="web",device="sda"}': '0+600x3',
  latency: '{{schema:0 count:3 sum:4.5 buckets:[1 2]}}x3',
};

/** The text of a failed template. Its columns count 112 characters that Prometheus puts first. */
function failure(column: number, rest: string): string {
  const template = `template: __alert_A:1:${column + 112}: executing "__alert_A" at ${rest}`;
  return `<error expanding template: error executing template __alert_A: ${template}>`;
}

/** Templates of an alert on `load`, each with its text after three minutes. */
const TEMPLATES: readonly (readonly [template: string, text: string])[] = [
  ['{{ $labels.job }}|{{ $labels.none }}|{{ $labels.__name__ }}|{{ .Labels.job }}', 'node||load|node'],
  [
    '{{ $value }} {{ .Value }} {{ printf "%.2f" $value }} {{ if gt $value 1000.0 }}high{{ end }}',
    '1234.5 1234.5 1234.50 high',
  ],
  ['{{ $externalLabels.region }} {{ $externalURL }}', 'eu http://t.invalid/p'],
  ['{{ $labels }} {{ now }}', 'map[__name__:load instance:db.example.org:9100 job:node] 180'],
  [
    '{{ humanize $value }} {{ humanize 0 }} {{ humanize -0.00012 }} {{ humanize "1e30" }} {{ humanize "NaN" }}',
    '1.234k 0 -120u 1e+06Y NaN',
  ],
  [
    '{{ humanize1024 $value }} {{ humanize1024 0.5 }} {{ humanize1024 1048576 }} {{ humanize1024 "-Inf" }}',
    '1.206ki 0.5 1Mi -Inf',
  ],
  [
    '{{ humanizeDuration $value }}, {{ humanizeDuration 0.25 }}, {{ humanizePercentage 0.12345678 }}',
    '20m 34s, 250ms, 12.35%',
  ],
  ['{{ humanizeTimestamp $value }} {{ humanizeTimestamp "+Inf" }}', '1970-01-01 00:20:34.5 +0000 UTC +Inf'],
  ['{{ (toTime 86400).Format "Jan 2" }} {{ toDuration 90.5 }} {{ (toDuration 90).Minutes }}', 'Jan 2 1m30.5s 1.5'],
  ['{{ parseDuration "1h1s" }} {{ parseDuration "-1m" }}', '3601 -60'],
  ['{{ title "the DB is dOwn" }} {{ toUpper "é" }}{{ toLower "É" }} {{ safeHtml "<b>" }}', 'The DB Is DOwn Éé <b>'],
  [
    '{{ stripPort $labels.instance }} {{ stripPort "[::1]:80" }} {{ stripPort "a:" }} {{ stripPort "::1" }}',
    'db.example.org ::1 a ::1',
  ],
  [
    '{{ stripDomain $labels.instance }} {{ stripDomain "a.b" }} {{ stripDomain "10.0.0.1:80" }} {{ stripDomain "1.2.3" }}',
    'db:9100 a 10.0.0.1:80 1',
  ],
  ['{{ reReplaceAll "(.*):.*" "<$1>" $labels.instance }} {{ match "^db" $labels.instance }}', '<db.example.org> true'],
  [
    '{{ graphLink "a + b" }} {{ tableLink "a" }} {{ urlQueryEscape "a/é b" }}',
    '/graph?g0.expr=a+%2B+b&g0.tab=0 /graph?g0.expr=a&g0.tab=1 a%2F%C3%A9+b',
  ],
  ['{{ define "t" }}{{ .arg1 }}{{ .arg0 }}{{ end }}{{ template "t" (args "a" 1) }}', '1a'],
  ['{{ query "sum(disk)" | first | value }} {{ (query "2 * 3" | first).Value }}', '2340 6'],
  [
    '{{ range query "sort_desc(disk)" }}{{ .Value }} {{ end }}{{ query "disk > 1000" | first | label "instance" }}',
    '1800 360 180 web',
  ],
  [
    '{{ range printf "rate(disk{instance=%q}[2m])" $labels.instance | query | sortByLabel "device" }}{{ .Labels.device }}={{ .Value }} {{ end }}',
    'sda=1 sdb=2 ',
  ],
  [
    '{{ $q := print "sum(disk{instance!~\'" $labels.instance "\'})" }}{{ with query $q }}{{ . | first | value }}{{ end }}',
    '1800',
  ],
  ['{{ with printf "disk:sum{instance=\'%s\'} / 2" $labels.instance }}{{ query . | first | value }}{{ end }}', '270'],
  ['{{ query "max_over_time(sum(disk)[2m:1m])" | first | value }}', '2340'],
  [
    '{{ with query "latency" | first | value }}{{ . }} {{ .Count }}{{ end }}',
    '{count:3, sum:4.5, (0.5,1]:1, (1,2]:2} 3',
  ],
  [
    '{{ humanize $labels.none }}',
    failure(3, '<humanize $labels.none>: error calling humanize: strconv.ParseFloat: parsing "": invalid syntax'),
  ],
  [
    '{{ query "none" | first }}',
    failure(18, '<first>: error calling first: first() called on vector with no elements'),
  ],
  ['{{ $value.x }}', failure(9, "<$value.x>: can't evaluate field x in type float64")],
  ['{{ toUpper $value }}', failure(11, '<$value>: wrong type for value; expected string; got float64')],
];

const templates: AlertingCase = {
  name: 'templates have Prometheus’ variables, functions and errors',
  rules: {
    rules: [
      { record: 'disk:sum', expr: 'sum by (instance) (disk)' },
      {
        alert: 'A',
        expr: 'load > 0',
        annotations: Object.fromEntries(TEMPLATES.map(([template], at) => [`a${at}`, template])),
      },
    ],
  },
  test: {
    external_labels: { region: 'eu' },
    external_url: 'http://t.invalid/p',
    input_series: inputOf(SERIES),
    alert_rule_test: [firing('A', 3, NODE, Object.fromEntries(TEMPLATES.map(([, text], at) => [`a${at}`, text])))],
  },
};

function inputOf(series: Readonly<Record<string, string>>): readonly object[] {
  return Object.entries(series).map(([name, values]) => ({ series: name, values }));
}

function firing(alertname: string, minute: number, labels: object, annotations: object = {}): object {
  return { alertname, eval_time: `${minute}m`, exp_alerts: [{ exp_labels: labels, exp_annotations: annotations }] };
}

/**
 * A rule on one series, with a letter for each minute: pending, firing, or `.` for neither.
 *
 * @param activeAt the minute at which the last alert became active
 */
function timeline(name: string, rule: object, values: string, states: string, activeAt: number): AlertingCase {
  const samplesOf = (letter: string): readonly object[] =>
    letter === '.'
      ? []
      : [{ labels: `ALERTS{alertname="A",alertstate="${letter === 'f' ? 'firing' : 'pending'}"}`, value: 1 }];
  const since = { labels: 'ALERTS_FOR_STATE{alertname="A"}', value: activeAt * 60 };
  return {
    name,
    rules: { rules: [{ alert: 'A', expr: 'x > 0', ...rule }] },
    test: {
      input_series: inputOf({ x: values }),
      promql_expr_test: [
        ...Array.from(states, (letter, minute) => ({
          expr: 'ALERTS',
          eval_time: `${minute}m`,
          exp_samples: samplesOf(letter),
        })),
        { expr: 'ALERTS_FOR_STATE', eval_time: `${states.length - 1}m`, exp_samples: [since] },
      ],
    },
  };
}

export const CASES: readonly AlertingCase[] = [
  templates,
  timeline('without for, an alert fires at once, and one that returns is new', {}, '0 1 1 stale 1', '.ff.f', 4),
  timeline('for begins again after a miss', { for: '2m' }, '1 1 0 1 1 1 1', 'pp.ppff', 3),
  timeline('for ends at the first evaluation after it', { for: '90s' }, '1 1 1', 'ppf', 0),
  timeline('keep_firing_for counts from the last first miss', { keep_firing_for: '2m' }, '1 0 1 0 0 0 1', 'fffff.f', 6),
  timeline('keep_firing_for holds no pending alert', { for: '1m', keep_firing_for: '5m' }, '1 0 1 1 0', 'p.pff', 2),
  {
    name: 'labels of the rule replace those of the group and of the series, and an empty one removes them',
    rules: {
      labels: { team: 'a', zone: 'z' },
      rules: [
        { alert: 'A', expr: 'x', labels: { team: '{{ $value }}', job: '', pod: '{{ $labels.none }}', alertname: 'B' } },
      ],
    },
    test: {
      input_series: inputOf({ 'x{job="j",pod="p",zone="old"}': '7' }),
      alert_rule_test: [firing('A', 0, { team: '7', zone: 'z' })],
      promql_expr_test: [
        {
          expr: 'ALERTS{team="7"}',
          eval_time: '0m',
          exp_samples: [
            {
              labels: 'ALERTS{alertname="A",alertstate="firing",pod="{{ $labels.none }}",team="7",zone="z"}',
              value: 1,
            },
          ],
        },
      ],
    },
  },
  {
    name: 'a later rule reads the alerts of this evaluation, and an earlier one those of the last',
    rules: {
      rules: [
        { alert: 'Before', expr: 'count(ALERTS{alertname="A"})' },
        { alert: 'A', expr: 'x > 0', for: '1m' },
        {
          alert: 'After',
          expr: 'ALERTS{alertname="A",alertstate="firing"}',
          annotations: { was: '{{ $labels.alertname }}' },
        },
        { record: 'since', expr: 'max(ALERTS_FOR_STATE{alertname="A"})' },
      ],
    },
    test: {
      input_series: inputOf({ x: '0 1 1 0 0' }),
      alert_rule_test: [
        { alertname: 'Before', eval_time: '1m' },
        firing('After', 2, { alertstate: 'firing' }, { was: 'A' }),
        { alertname: 'After', eval_time: '3m' },
        firing('Before', 3, {}),
        { alertname: 'Before', eval_time: '4m' },
      ],
      promql_expr_test: [{ expr: 'since', eval_time: '2m', exp_samples: [{ labels: 'since', value: 60 }] }],
    },
  },
];

/** Returns the rule file and the test file of a case, by name. */
export function filesOf({ rules, test }: AlertingCase): { readonly 'rules.yml': string; readonly 'test.yml': string } {
  return {
    'rules.yml': JSON.stringify({ groups: [{ name: 'g', ...rules }] }),
    'test.yml': JSON.stringify({ rule_files: ['rules.yml'], tests: [test] }),
  };
}
