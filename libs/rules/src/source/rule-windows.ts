// What the service may do with windows. It can neither make nor evaluate them, so it cannot pass the budget by.
import type { SourceStage } from '../evaluate/source-stage.ts';
import type { TenantWindows } from '../evaluate/tenant-windows.ts';

type Samples = 'find' | 'open' | 'moveTo' | 'add' | 'addHistogram' | 'addStaleMarker' | 'addPast' | 'onDropped';
type Activity = 'markSeen' | 'passTime' | 'clusters' | 'activeSinceMs' | 'arrivals';
type Selection = 'metrics' | 'clusterOf' | 'clusterOfSender' | 'leavesOf' | 'selections' | 'shares' | 'overLimit';

/** Takes the samples of one tenant. */
export type TenantSeries = Pick<SourceStage, Samples | Activity | Selection>;

type Ageing = 'leaves' | 'reachMs' | 'series' | 'passTime' | 'sweep';
type Parts = 'longReachMs' | 'oldestSampleMs' | 'sealedMs' | 'chunks' | 'takeHoles';
type Covers = 'missingCovers' | 'load' | 'forgetCovers';
type Saves = 'savedSelectors' | 'unsavedReachMs' | 'lacksSavedSeries' | 'unsaved' | 'restore';

/** The windows of all tenants in a source or a history. */
export interface RuleWindows extends Pick<TenantWindows, Ageing | Parts | Covers | Saves> {
  readonly stages: ReadonlyMap<string, TenantSeries>;
  stageOf(tenant: string): TenantSeries;
}
