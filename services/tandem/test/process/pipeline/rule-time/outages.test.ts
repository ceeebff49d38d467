import { test } from '@jest/globals';

import { expectRightAfterOutage, OUTAGE_MINUTES } from './outage.ts';

test.each(OUTAGE_MINUTES)('every evaluation of an outage of %i minutes gets its right result', (minutes) =>
  expectRightAfterOutage(minutes),
);
