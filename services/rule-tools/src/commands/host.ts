import type { Host } from '@tandem/admin/operation/operation';
import type { RollupConfig } from '@tandem/rollup/setup';
import type { PairLabels } from '@tandem/rollup/store-fill';

export interface RollupHost extends Host<RollupConfig> {
  pairLabels(tenant: string): Promise<PairLabels>;
}
