import { sharedRead } from '@tandem/admin/console/shared-read';
import { within } from '@tandem/admin/deadline';
import type { Losses } from '@tandem/api/overview';
import type { Rejects } from '@tandem/api/system';
import { readUndelivered } from '@tandem/forward/admin';
import { haTopics, type PairsSnapshot } from '@tandem/pairs';

import type { DoctorContext } from '../installation.ts';
import { judgeLosses } from './judge-losses.ts';
import { LedgerDrops } from './ledger-drops.ts';
import { DAY_MS } from './loss.ts';

interface LossSources {
  readonly pairs: () => Promise<PairsSnapshot>;
  readonly rejects: () => Promise<Omit<Rejects, 'total'>>;
  /** The longest wait for a source. A long ledger is read for half of it, and the next call reads on. */
  readonly timeoutMs: number;
}

/** Returns a function that answers with what it can read in time, and names the rest. */
export function lossesReader(context: DoctorContext, sources: LossSources): () => Promise<Losses> {
  const { log, config, now } = context;
  const { timeoutMs } = sources;
  const prefix = config().stream.kafka.topic_prefix;
  const drops = new LedgerDrops(log, haTopics(prefix).ledger);
  const readDrops = sharedRead(0, () => drops.read(now(), AbortSignal.timeout(Math.ceil(timeoutMs / 2))));
  const attempt = <T>(read: () => Promise<T>): Promise<T | undefined> => within(timeoutMs, read).catch(() => undefined);
  return async () => {
    const [{ instances, problem }, pairs, ledger, rejects, undelivered] = await Promise.all([
      context.instances(),
      attempt(sources.pairs),
      attempt(readDrops),
      attempt(sources.rejects),
      attempt(() => readUndelivered(log, prefix, now() - DAY_MS, AbortSignal.timeout(timeoutMs))),
    ]);
    const audits = pairs && new Map(pairs.pairs.map((pair) => [`${pair.tenant}/${pair.cluster}`, pairs.auditOf(pair)]));
    return judgeLosses({ instances, problem, audits, ledger, rejects, undelivered, nowMs: now() });
  };
}
