import type { Host, Operation } from '@tandem/admin/operation/operation';
import { ALERTS_OPERATIONS } from '@tandem/alerts/operations';
import { PAIRS_OPERATIONS } from '@tandem/pairs/operations';
import { ROLLUP_OPERATIONS } from '@tandem/rollup/operations';

import type { TandemConfig } from './setup/config/schema.ts';

/** All that the packages' local operations need from this one. */
export type TandemHost = Host<TandemConfig>;

/** The operations of all packages, in the order of the help. */
export const OPERATIONS: readonly Operation<TandemConfig, TandemHost>[] = [
  ...PAIRS_OPERATIONS,
  ...ALERTS_OPERATIONS,
  ...ROLLUP_OPERATIONS,
];
