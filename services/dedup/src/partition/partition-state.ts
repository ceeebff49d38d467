import type { RecordReader } from '@tandem/log';

import type { ClaimContext } from '../claim/claim-worker.ts';
import type { ClaimState } from '../claim/restore-elections.ts';
import type { OpenSeam } from '../failover/open-seam.ts';
import type { ClusterFills } from '../fill/cluster-fills.ts';
import type { FillStep } from '../fill/fill-plan.ts';
import type { FilterState, OutputOptions } from '../filter/deduped-output.ts';
import type { OpenLedger } from '../ledger/ledger-records.ts';
import type { UnpairedSenders } from '../senders/unpaired-senders.ts';

/** The state of a `samples` partition, derived from the log up to the committed position. */
export interface PartitionState extends ClaimState, FilterState, RestoredStreams {
  readonly senders: UnpairedSenders;
  readonly ledger: OpenLedger;
}

export interface ProcessorOptions extends ClaimContext, OutputOptions {
  readonly reader: Pick<RecordReader, 'read' | 'offsetAt'>;
  readonly state: PartitionState;
}

/** The seams and fills of a partition, by stream id. */
export interface RestoredStreams {
  readonly fills: ClusterFills;
  /** The seams that were open at the takeover. */
  readonly seams: Map<string, readonly OpenSeam[]>;
  /** The steps of the fills that were open at the takeover. */
  readonly fillSteps: Map<string, readonly FillStep[]>;
}
