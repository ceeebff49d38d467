import { expect, test } from '@jest/globals';

import { fileTroubles } from '../../src/process/refused-files.ts';

test.each([
  [false, 'and reload.'],
  [true, 'and restart.'],
])('if needsRestart is %s, the page about a refused file ends in "%s"', (needsRestart, advice) => {
  const refusal = { problem: 'unknown key', paths: ['tandem.yaml'], isStopped: false };
  const [trouble] = fileTroubles({ kind: 'tandem', refusal, needsRestart });
  expect(trouble?.annotations['description']).toContain(advice);
});
