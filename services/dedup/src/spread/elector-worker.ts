import type { Claim, LostRange } from '@tandem/log';
import type { Lag } from '@tandem/log/lag';

import type { TakeOverOptions } from '../clusters/restore-elections.ts';
import { ClaimWorker, type WorkerContext } from '../partition/claim-worker.ts';
import type { ClaimContext } from '../partition/election-keeper.ts';
import { type ElectorState, takeOverHeartbeats } from './elector-state.ts';
import { Elector } from './elector.ts';

/** Owns one partition of `heartbeats`. Heartbeats carry no samples, so it keeps no ledger. */
export class ElectorWorker extends ClaimWorker<ElectorState> {
  constructor(context: WorkerContext, claim: Claim) {
    super(context, claim, 'heartbeats');
  }

  protected async takeOver(options: TakeOverOptions): Promise<ElectorState> {
    const { logger } = this.context;
    const { partition, position } = this.claim;
    const state = await takeOverHeartbeats(options);
    logger.info({ partition, position, clusters: state.names.size }, 'elections of spread clusters taken over');
    return state;
  }

  protected async process(context: WorkerContext & ClaimContext<ElectorState>): Promise<void> {
    const samplesPartitions = await context.reader.partitions(context.topics.samples);
    await this.consume(context.state, new Elector({ ...context, samplesPartitions }));
  }

  protected reportLag({ seconds }: Lag): void {
    this.context.metrics.electorLagSeconds.set(this.metricLabels, seconds);
  }

  /** This is only a warning, because the samples themselves are still in `samples`. */
  protected reportRetentionLoss({ topic, partition, from, to }: LostRange): void {
    this.context.logger.warn(
      { topic, partition, from, to },
      'retention or damage removed heartbeats before they were read',
    );
  }

  protected removeMetrics(): void {
    this.context.metrics.electorLagSeconds.remove(this.metricLabels);
  }
}
