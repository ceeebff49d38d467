import { expect, test } from '@jest/globals';
import { tempDir } from '@tandem/testing';

import { launchWithRules, view } from './rules-fixture.ts';

test('the console refuses pasted rules that take too much to plan, and goes on', async () => {
  const dir = tempDir('costly-rules');
  const tandem = await launchWithRules(dir.path);
  // Each of the later rules reads all of the earlier ones.
  const rules = ['record: a, expr: x', 'record: b, expr: a + a + a + a'].map((rule) =>
    `  - { ${rule} }\n`.repeat(2000),
  );
  const text = `groups:\n- name: g\n  rules:\n${rules.join('')}`;
  const error: unknown = expect.stringContaining('tandem check rules');
  expect(await view(tandem.url, 'ruleTrial', { text })).toEqual({ status: 400, error });
  expect(await view(tandem.url, 'ruleTrial', { text: 'sum(up)' })).toMatchObject({ rules: [{ verdict: 'streamed' }] });
  await tandem.stop();
  await dir.remove();
});
