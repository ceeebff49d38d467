import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type TandemPeer, tempDir } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { browserProgram, type ConsoleBrowser, openBrowser } from '../e2e/console/browser.ts';
import { launchWithRules, view } from '../e2e/console/rules-fixture.ts';
import { clickScript } from './click-script.ts';

const DEADLINE_MS = 200;

/** What to click, and an element that exists only once the answer is there. */
const CLICKS = [
  ['next page', 'a[href$="page=2"]', 'a[href$="g5%3Ar0"]'],
  ['a state', 'button.rule-state.warning', 'tbody tr:only-child'],
  ['a rule', 'tbody a', '.snippet'],
  ['the form', 'a[href="#/rules/try"]', 'form .editor'],
  ['the list', '.tabs a[href="#/rules"]', 'a[href$="g0%3Ar0"]'],
] as const;

const GROUPS = Array.from({ length: 200 }, (_, group) => ({
  name: `g${group}`,
  rules: Array.from({ length: 10 }, (_, rule) => ({
    record: `g${group}:r${rule}`,
    expr: `sum by (job) (rate(requests{service="s${group}",code="${rule}"}[5m]))`,
  })),
}));

const describeWith = await requires(browserProgram);

describeWith('the Rules page with 2,000 rules', () => {
  const dir = tempDir('console-rules');
  let tandem: TandemPeer;
  let browser: ConsoleBrowser;

  beforeAll(async () => {
    tandem = await launchWithRules(dir.path, GROUPS);
    browser = await openBrowser(tandem.url);
  });
  afterAll(async () => {
    await browser.close();
    await tandem.stop();
    await dir.remove();
  });

  test('answers each click within 200 ms', async () => {
    await browser.open('#/rules');
    const tookMs: Record<string, number> = {};
    for (const [name, target, answer] of CLICKS) {
      tookMs[name] = await browser.page.evaluate(clickScript(target, answer));
    }
    process.stdout.write(`Clicks in ms: ${JSON.stringify(tookMs)}\n`);
    expect(Object.entries(tookMs).filter(([, ms]) => ms > DEADLINE_MS)).toEqual([]);
  });

  test('plans a pasted rule with all of them before its time limit', async () => {
    await browser.open('#/rules/try?text=sum(up)');
    const tookMs = await browser.page.evaluate<number>(clickScript('button.primary', 'tbody, [role=alert]'));
    process.stdout.write(`Trial in ms: ${tookMs}\n`);
    expect(await browser.page.locator('main').innerText()).toContain('2,005 running rules');
  });

  test('refuses rules that take too much to plan, and goes on', async () => {
    // Each of the later rules reads all of the earlier ones.
    const rules = ['record: a, expr: x', 'record: b, expr: a + a + a + a'].map((rule) =>
      `  - { ${rule} }\n`.repeat(2000),
    );
    const text = `groups:\n- name: g\n  rules:\n${rules.join('')}`;
    const error: unknown = expect.stringContaining('tandem check rules');
    expect(await view(tandem.url, 'ruleTrial', { text })).toEqual({ status: 400, error });
    expect(await view(tandem.url, 'ruleTrial', { text: 'sum(up)' })).toMatchObject({
      rules: [{ verdict: 'streamed' }],
    });
  });
});
