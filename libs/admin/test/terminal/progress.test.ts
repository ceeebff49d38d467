import { expect, test } from '@jest/globals';

import { ProgressDisplay } from '../../src/terminal/progress.ts';

/** Reports a quarter more every five seconds. */
function written(isTTY: boolean): string[] {
  const texts: string[] = [];
  let done = 0;
  const display = new ProgressDisplay({ isTTY, columns: 31, write: (text) => texts.push(text) }, () => done * 5000);
  for (; done <= 2; done++) display.update({ done, total: 4 }, `${done} samples sent, 0 rejects`);
  display.clear();
  return texts;
}

test('a pipe gets occasional plain lines', () => {
  expect(written(false)).toEqual(['0%, 0 samples sent, 0 rejects\n', '50%, 2 samples sent, 0 rejects\n']);
});

test('a terminal gets a bar that fits its width and is cleared at the end', () => {
  expect(written(true).slice(2)).toEqual(['[############------------] 50%\u001b[K\r', '\r\u001b[K']);
});
