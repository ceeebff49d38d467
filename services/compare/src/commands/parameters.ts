import { takes } from '@tandem/admin/operation/parameters';

export const COMPARE = {
  servers: takes.list('<servers...>', '[name=]URL of each reference, and last of the store to check'),
  fromMs: takes.time('--from <time>', 'time ago, RFC 3339 or Unix seconds', '1h'),
  toMs: takes.time('--to <time>', 'end of the range, in the same forms', '3m'),
  match: takes.list('--match <selector>', 'compare only these series (repeatable)'),
  queries: takes.list('--queries <file>', 'compare the series that rules or dashboards read (repeatable)'),
  series: takes.count('--series <count>', 'most series to sample', '1000'),
  seed: takes.count('--seed <number>', 'repeat the sample of an earlier run (default: a new one)'),
  ignoredLabels: takes.list('--ignore-label <name>', 'replica label, or label that a store adds (repeatable)'),
  externalLabels: takes.list('--external-label <label>', 'name=value that only the store’s series have (repeatable)'),
  httpFiles: takes.list('--http.config.file <file>', 'HTTP keys as in forward.targets; name=file for one server'),
  tenants: takes.list('--tenant <tenant>', 'sent as X-Scope-OrgID; name=tenant for one server'),
};
