/* oxlint-disable jest/expect-expect -- the functions that both stacks share have the assertions */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { laneEngine, prometheus3, untilPasses, victoriaMetrics } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import {
  CLUSTER,
  ComposeStack,
  expectAddressesAnswer,
  expectOneAlert,
  expectOneCopy,
  expectRollUp,
  expectTakeover,
  stopElected,
} from './compose-stack.ts';
import { docker } from './docker.ts';

const describeWith = await requires(laneEngine, prometheus3, victoriaMetrics);
const URL = 'http://127.0.0.1:9460';
const INSTANCE = 'tandem:9460';

describeWith('the small Compose stack', () => {
  const stack = new ComposeStack('small');
  const tandem = (...args: string[]) => stack.compose('exec', '-T', 'tandem', 'tandem', ...args);

  beforeAll(() => stack.up());
  afterAll(() => stack.compose('down', '--volumes', '--timeout=0'));

  test('answers at the addresses in its README', () => expectAddressesAnswer(stack));

  test('stores one copy of what the pair scrapes', () => expectOneCopy(1));

  test("merges the pair's alerts", () => expectOneAlert({ a: URL, b: URL }, [INSTANCE]));

  test('has no gap when the elected replica stops, and shows the failover', async () => {
    const failover = await stopElected(stack, URL, INSTANCE);
    await expectTakeover(failover, URL, INSTANCE);
    expect(await tandem('ha', 'list')).toMatch(new RegExp(` ${CLUSTER} +${failover.survivor} `));
    expect(await tandem('ha', 'history', CLUSTER)).toMatch(/failover/);
  });

  test('stores the roll-up', expectRollUp);

  test('keeps its data over "down", and loses it with "--volumes"', async () => {
    await stack.compose('down');
    await stack.compose('up', '--detach', '--no-build', 'tandem');
    await untilPasses('the history', async () => {
      expect(await tandem('ha', 'history', CLUSTER)).toMatch(/failover/);
    });
    await stack.compose('down', '--volumes');
    expect(await docker('volume', 'ls', '--quiet')).not.toContain('tandem-small');
  });
});
