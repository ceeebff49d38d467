import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { PATIENCE_MS } from '@tandem/testing';
import { adminCases } from './admin.ts';
import { appendCases } from './append.ts';
import { type LogCaseGroup, type LogSuite } from './case.ts';
import { commitCases } from './commit.ts';
import { durabilityCases } from './durability.ts';
import { exactlyOnceCases } from './exactly-once.ts';
import { fencingCases } from './fencing.ts';
import { groupCases } from './groups.ts';
import { readCases } from './read.ts';
import { type LogHarness } from './harness.ts';
import { LogFixture } from './support.ts';

const GROUPS: readonly LogCaseGroup[] = [
  ...adminCases,
  ...appendCases,
  ...readCases,
  ...groupCases,
  ...commitCases,
  ...fencingCases,
  ...exactlyOnceCases,
  ...durabilityCases,
];

/**
 * The behaviour every driver of the log port must show: describes one block of tests with the given name.
 *
 * Each test uses topics and groups of its own, so a run leaves nothing that disturbs the next one. A group that
 * needs a hook the harness does not have does not apply to the driver (nothing can crash in memory) and is left out.
 */
export function describeLogContract(name: string, harness: LogHarness): void {
  const timeoutMs = PATIENCE_MS;
  const fixture = new LogFixture(harness, timeoutMs);
  const suite: LogSuite = { harness, fixture, timeoutMs };

  describe(`${name} keeps the contract of the log:`, () => {
    beforeAll(async () => harness.start?.());
    afterEach(async () => fixture.closeAll());
    afterAll(async () => harness.close());
    for (const group of GROUPS) describeGroup(suite, group);
  });
}

function describeGroup(suite: LogSuite, { title, needs, cases }: LogCaseGroup): void {
  const { harness } = suite;
  if (needs !== undefined && harness[needs] === undefined) return;
  // oxlint-disable-next-line jest/valid-title -- the groups of the suite are data
  describe(title, () => {
    test.each(Object.entries(cases))('%s', async (_sentence, run) => {
      await expect(run(suite)).resolves.toBeUndefined();
    });
  });
}
