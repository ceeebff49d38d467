import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { type AgentNote, senderId, senderKey, senderRecord } from '@tandem/records';

import type { OutputOptions } from '../output/deduped-output.ts';
import { writeReject } from '../output/rejects.ts';
import type { Transaction } from '../output/transaction.ts';
import { type UnpairedSender, type UnpairedSenders, unpairedVerdict } from './unpaired-senders.ts';

/** Silent senders are swept whenever log time passes a multiple of this. */
const SWEEP_INTERVAL_MS = 60_000;

/** Consumes ingest's reports about unpaired senders and stores the senders in `clusters`. */
export class UnpairedWatch {
  readonly #options: OutputOptions;
  readonly #senders: UnpairedSenders;
  #sweptMark = -Infinity;

  constructor(options: OutputOptions, senders: UnpairedSenders) {
    this.#options = options;
    this.#senders = senders;
  }

  /** Handles one report. */
  handleReport(record: LogRecord, transaction: Transaction): void {
    const { metrics, logger, state } = this.#options;
    const decoded = senderRecord.decode(record);
    const problem = decoded.ok ? validateSender(decoded.value) : decoded.problem;
    if (!decoded.ok || problem !== undefined) {
      writeReject(this.#options, record, transaction, 'bad-sender', problem ?? '');
      return;
    }
    const { tenant, cluster, replica } = decoded.value;
    const id = senderId(tenant, cluster, replica);
    const step = this.#senders.observe(id, decoded.value, state.elections.nowMs);
    if (step === 'overlooked') {
      transaction.afterCommit(() => {
        metrics.sendersOverlooked.inc();
        logger.warn({ tenant }, 'too many senders lack the cluster or the replica label, some are not reported');
      });
    }
    const sender = this.#senders.get(id);
    if (step === 'write' && sender !== undefined) this.#write(sender, senderRecord.encode(sender), transaction);
  }

  /** An agent that has ended, as when it became a pair, no longer lacks a label. */
  hear({ tenant, agent, agentNews }: AgentNote, transaction: Transaction): void {
    if (agentNews !== 'ended' && agentNews !== 'retired') return;
    const id = senderId(tenant, agent, null);
    const sender = this.#senders.get(id);
    this.#senders.forget(id);
    if (sender !== undefined) this.#write(sender, { value: null, headers: {} }, transaction);
  }

  /** Deletes long-silent senders, once per minute of log time. */
  advance(nowMs: number, transaction: Transaction): void {
    const mark = Math.floor(nowMs / SWEEP_INTERVAL_MS);
    if (mark === this.#sweptMark) return;
    this.#sweptMark = mark;
    for (const sender of this.#senders.sweep(nowMs)) {
      this.#write(sender, { value: null, headers: {} }, transaction);
    }
  }

  #write(sender: UnpairedSender, record: Pick<OutgoingRecord, 'value' | 'headers'>, transaction: Transaction): void {
    const { topics, partition } = this.#options;
    const key = senderKey(sender.tenant, sender.cluster, sender.replica);
    transaction.writeCluster({ topic: topics.clusters, partition, key, ...record });
  }
}

/** An unpaired sender in `/api/v1/ha/clusters`. */
export interface UnpairedStatus extends UnpairedSender {
  readonly partition: number;
  readonly verdict: ReturnType<typeof unpairedVerdict>;
}

export function unpairedStatuses(partition: number, { senders }: UnpairedSenders): readonly UnpairedStatus[] {
  return senders.map((sender) => ({ partition, ...sender, verdict: unpairedVerdict(sender) }));
}

function validateSender({ cluster, replica }: Pick<UnpairedSender, 'cluster' | 'replica'>): string | undefined {
  return (cluster === null) === (replica === null) ? 'an unpaired sender must lack exactly one label' : undefined;
}
