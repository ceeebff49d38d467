import { type TandemPeer, until } from '@tandem/testing';

import { sampleKey } from '../../../harness/data/traced-samples.ts';
import { readContents } from '../../../harness/judge/log/contents.ts';
import { settleAll } from '../../../harness/stage/cleanup.ts';
import { metric } from '../../../harness/stage/tandem-api.ts';
import { RollupProgress, untilDeduped } from '../../../harness/stage/topics.ts';
import { type History, judgeDeduped, type MixedRun } from './judge.ts';
import type { Stage } from './stage.ts';

export function missedBy({ url }: TandemPeer): Promise<number> {
  return metric(url, 'tandem_rollup_rule_group_iterations_missed_total');
}

/** Ends the load, lets the release deliver the rest, and returns all that the judge needs. */
export async function endRun(stage: Stage, history: History): Promise<MixedRun> {
  const { log, prefix, load, store, webhook } = stage;
  const senders = Object.values(stage.senders);
  await settleAll([load.stop(), ...senders.map((sender) => sender.stop())]);
  await untilDeduped(log, prefix);
  // After a timeout, the judge says what is wrong.
  await until(async () => judgeDeduped(history.commit, await readContents(log, prefix)).lines.length === 0, {
    what: 'all of deduped',
    intervalMs: 2000,
  }).catch(() => undefined);
  const progress = new RollupProgress(log, prefix);
  const dueMs = await progress.dueMs(1000);
  await until(async () => (await progress.recordedMs()) >= dueMs, { what: 'the last evaluation', intervalMs: 250 });
  return {
    ...history,
    ...(await untilDelivered(stage)),
    missed: history.missed + (await missedBy(stage.old)),
    ledger: load.ledger,
    numbered: senders.map((sender) => ({
      cluster: sender.options.cluster,
      scrapesMs: Array.from({ length: sender.acknowledged }, (_, number) => sender.timeOf(number)),
      wasSilent: sender === stage.senders.late,
    })),
    badRequests: store.problems,
    pages: webhook.deliveries.map(({ status, alerts }) => `${alerts[0]?.labels['alertname']} ${status}`),
  };
}

/** Dedup may still hand on a standby's last samples, so each attempt reads the log again. */
function untilDelivered({ log, prefix, store }: Stage): Promise<Pick<MixedRun, 'contents' | 'deliveries'>> {
  return until(
    async () => {
      const deliveries = [...store.deliveries];
      const keys = new Set(deliveries.flatMap(({ samples }) => samples.map(sampleKey)));
      const contents = await readContents(log, prefix);
      const due = [...contents.deduped, ...contents.rollups].flatMap(({ samples }) => samples);
      return due.every((sample) => keys.has(sampleKey(sample))) && { contents, deliveries };
    },
    { what: 'everything of deduped and rollups in the store', intervalMs: 1000 },
  );
}
