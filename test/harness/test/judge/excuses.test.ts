import { expect, test } from '@jest/globals';

import { Findings } from '../../judge/findings.ts';

test('excuses are printed in one line, with the count of each', () => {
  const printed: string[] = [];
  const output = { write: (text: string): number => printed.push(text) };
  const findings = new Findings(['an uneven seam']);
  findings.excuses.add('a late page', 0);
  findings.excuses.print('the audit', output);
  findings.excuses.add('a late page', 2);
  findings.excuses.add('a late page');
  findings.add('an uneven seam', 'at 3 s');
  findings.excuses.print('the audit', output);
  expect(findings.lines).toEqual([]);
  expect(printed).toEqual([
    'excused in the audit: nothing\n',
    'excused in the audit: 3 × a late page; 1 × an uneven seam\n',
  ]);
});
