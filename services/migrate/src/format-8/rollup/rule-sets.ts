import { ruleSetRecord } from '@tandem/records';
import { z } from 'zod';

import { rewriteTopic } from '../../step/compacted.ts';
import type { MigrationStep } from '../../step/step.ts';
import { jsonIn } from './old-headers.ts';
import { oldRuleSetRecord } from './old-records.ts';

const STORED_NAMES = z.record(z.string(), z.object({ file: z.string(), name: z.string() }));

/** Moves the names of renamed groups from a header into each set. The versions of the rule files stay as they are. */
export const ruleSetsStep: MigrationStep = {
  name: 'rule sets',
  async run(context) {
    const count = await rewriteTopic(context, 'rule-sets', (record) => {
      const set = oldRuleSetRecord.decode(record);
      if (!set.ok) return undefined;
      const storedNames = jsonIn(record.headers, 'stored-names', STORED_NAMES) ?? {};
      return ruleSetRecord.encode({ ...set.value, storedNames });
    });
    if (count > 0) context.report(`rewrote ${count} rule sets`);
  },
};
