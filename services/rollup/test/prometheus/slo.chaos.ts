import { expect, test } from '@jest/globals';
import { prometheus3 } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { MINUTE } from '../pipeline.ts';
import { compareMonth } from './slo-month.ts';
import { SLO_RULES } from './slo-rules.ts';

const describeWith = await requires(prometheus3);

describeWith('objectives over 30 days', () => {
  test.each(Object.entries(SLO_RULES))(
    'the rules of %s record the numbers of Prometheus at every evaluation of 31 days',
    async (tool, groups) => {
      const { compared, largestError, differences } = await compareMonth(groups, MINUTE / 2);
      process.stdout.write(`${tool}: ${compared} results, largest relative error ${largestError}\n`);
      expect([...differences.values()]).toEqual([]);
      expect(compared).toBeGreaterThan(50_000);
    },
    30 * MINUTE,
  );
});
