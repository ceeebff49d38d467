import { atOnce } from '@tandem/admin/console/at-once';
import type { Handlers } from '@tandem/admin/console/handlers';
import { limitedLog } from '@tandem/admin/console/limited-log';
import type { AdminContext } from '@tandem/admin/context';
import { Refused } from '@tandem/admin/refused';
import type { Pair, PairDetail, PairName, PairsActions, PairsViews } from '@tandem/api/pairs';
import { z } from 'zod';

import { findCardinality } from '../cardinality/cardinality.ts';
import type { PairsConfig } from '../config.ts';
import { pairsReaderOf, type PairsSnapshot } from '../pairs/pairs-reader.ts';
import { haTopics } from '../topics.ts';
import { sampleExplainer } from './explain.ts';
import { PairHistories } from './history.ts';
import { listPairs } from './list.ts';
import { steerPair } from './steer.ts';

const NAME = z.object({ tenant: z.string(), cluster: z.string() });
/** These are the defaults of `tandem cardinality`. */
const COUNTED = { windowMs: 300_000, sinceMs: 3_600_000, limit: 10 };

export function pairsHandlers(context: AdminContext<PairsConfig>): Handlers<PairsViews, PairsActions> {
  const reader = pairsReaderOf(context);
  const histories = new PairHistories(context);
  const explain = sampleExplainer(context);
  const counting = atOnce(1, 'Other series are being counted. Try again in a moment.');
  const nameIn = (query: URLSearchParams): PairName => NAME.parse(Object.fromEntries(query));
  return {
    views: {
      pairs: async (query) => listPairs(await reader.read(), query),
      pair: async (query) => detailOf(await reader.read(), nameIn(query)),
      pairHistory: async (query) => {
        const snapshot = await reader.read();
        const pair = findPair(snapshot, nameIn(query));
        return histories.read(pair, snapshot.electionsOf(pair).elections, query);
      },
      cardinality: async (query, { request }) => {
        const { tenant, cluster } = findPair(await reader.read(), nameIn(query));
        const log = limitedLog(context.log, [context.stopping, request.signal]);
        const topics = haTopics(context.config().stream.kafka.topic_prefix);
        return counting(() => findCardinality(log, topics, { ...COUNTED, tenant, cluster, nowMs: context.now() }));
      },
      explainSample: async (query, { request }) =>
        explain(findPair(await reader.read(), nameIn(query)), query, request.signal),
    },
    actions: {
      steerPair: async (body, caller) => {
        const outcome = await steerPair(context, body, caller);
        histories.clear();
        // The command has taken effect, so a failure to refresh is left for the views to report.
        await reader.readToEnd().catch(() => undefined);
        return outcome;
      },
    },
  };
}

function findPair({ pairs }: PairsSnapshot, { tenant, cluster }: PairName): Pair {
  const pair = pairs.find((each) => each.tenant === tenant && each.cluster === cluster);
  if (pair !== undefined) return pair;
  throw new Refused(404, `Tenant ${JSON.stringify(tenant)} has no cluster ${JSON.stringify(cluster)}.`);
}

function detailOf(snapshot: PairsSnapshot, name: PairName): PairDetail {
  const { elections, failoverTimesMs } = snapshot.electionsOf(name);
  return {
    pair: findPair(snapshot, name),
    audit: snapshot.auditOf(name),
    elections: elections.map(({ epoch, replica, reason, detail, ...election }) => ({
      epoch,
      replica,
      reason,
      detail,
      atMs: election.electedAtMs,
      previous: election.previousReplica,
      previousHeardAtMs: election.previousReceivedAtMs,
    })),
    isCutShort: failoverTimesMs.length > elections.length,
  };
}
