import type { Host } from '@tandem/admin/operation/operation';

import type { RollupConfig } from '../../setup/rollup-config.ts';
import type { PairLabels } from '../../setup/store-fill.ts';

export interface RollupHost extends Host<RollupConfig> {
  pairLabels(tenant: string): Promise<PairLabels>;
}
