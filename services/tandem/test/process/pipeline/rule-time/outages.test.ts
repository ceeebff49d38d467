import { test } from '@jest/globals';

import { expectRightAfterOutage } from './outage.ts';

test('every evaluation of an outage of 30 minutes gets its right result', () => expectRightAfterOutage(30));
