// The flags and arguments of this package's commands. `operations.ts` and each command import them from here.

import { takes } from '@tandem/admin/operation/parameters';

export const TOP = { once: takes.switch('--once', 'print once and exit') };

export const DOCTOR = { timeout: takes.text('--timeout <duration>', 'longest wait for each check', '15s') };

export const WHY = {
  name: takes.text('<alert>', 'the name of an alerting rule, or of a recording rule that is late'),
  labels: takes.list('[labels...]', 'labels of the alert, from its rule or from a notification'),
  atMs: takes.time('--at <time>', 'time ago, RFC 3339 or Unix seconds', 'now'),
  tenant: takes.tenant('--tenant <tenant>', 'tenant of the alert (default: ingest.default_tenant)'),
};
