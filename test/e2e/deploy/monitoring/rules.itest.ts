import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';
import { prometheus, runPromtool } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { RULES_FILE } from './installation.ts';

const CASES_FILE = RULES_FILE.replace(/yml$/, 'test.yml');
const RUNBOOK = new URL('../../../../docs/runbook.md', import.meta.url);
/** Its table lists the alerts that Tandem raises without a rule. */
const BUILT_IN_PAGE = new URL('../../../../docs/rules/alerting-rules.md', import.meta.url);

function find(file: string | URL, pattern: RegExp): readonly string[] {
  return [...new Set(readFileSync(file, 'utf8').match(pattern))];
}

const describeWith = await requires(prometheus);

describeWith('the alerting rules', () => {
  test('pass their promtool cases', async () => {
    expect(await runPromtool('test', 'rules', CASES_FILE)).toEqual({
      exitCode: 0,
      output: expect.stringContaining('SUCCESS'),
    });
  });

  test('each have a quiet case, a firing case and a runbook entry', () => {
    const alerts = find(RULES_FILE, /(?<=- alert: )\w+/g);
    expect(alerts).not.toEqual([]);
    expect(find(CASES_FILE, /(?<=alertname: )\w+(?=.*exp_alerts: \[\])/g)).toEqual(alerts);
    expect(find(CASES_FILE, /(?<=alertname: )\w+(?=\n.*\n.*\n *- exp_labels)/g)).toEqual(alerts);
    expect(find(RUNBOOK, /(?<=^### )\w+/gm)).toEqual([...alerts, ...find(BUILT_IN_PAGE, /(?<=^\| `)Tandem\w+/gm)]);
    expect(find(RULES_FILE, /(?<=runbook\.md#)\w+/g)).toEqual(alerts.map((name) => name.toLowerCase()));
  });
});
