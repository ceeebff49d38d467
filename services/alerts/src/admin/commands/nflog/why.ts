import { CommandExit } from '@tandem/admin/command-exit';
import type { StreamConfig } from '@tandem/admin/context';
import type { Answer, Site } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { pointInTime } from '@tandem/admin/text/point-in-time';
import { rfc3339 } from '@tandem/admin/text/times';
import { printable, unreadableNote } from '@tandem/admin/text/words';
import { parseMatchers } from '@tandem/alertmanager';
import { topicName } from '@tandem/log';

import { decisionJson } from '../../../decisions/format-decision.ts';
import { findWhy, type TargetWhy, type Why, type WhyQuery } from '../../nflog/why-evidence.ts';
import { nothingDecided, verdict } from '../../nflog/why-verdict.ts';
import type { WHY } from '../parameters.ts';
import { decisionTable } from './decision-table.ts';

/** Explains why a notification was or was not sent at a given time. */
export async function nflogWhy(args: Arguments<typeof WHY>, { log, config }: Site<StreamConfig>): Promise<Answer> {
  const { alerts, time, windowMs, cluster, nowMs } = args;
  const parsed = parseMatchers(alerts, 'default');
  if (!parsed.ok) throw CommandExit.usage(`cannot read ALERTS: ${parsed.error}`);
  const { matchers } = parsed.value;
  if (matchers.length === 0) throw CommandExit.usage(`ALERTS: no matchers, such as 'alertname="Down"'`);
  const query = { matchers, timeMs: pointInTime(time, nowMs), windowMs, cluster };
  const prefix = config.stream.kafka.topic_prefix;
  const notifications = topicName(prefix, 'notifications');
  const why = await findWhy(log, { notifications, alerts: topicName(prefix, 'alerts') }, query);
  const notes = unreadableNote(notifications, why.unreadable);
  return { result: whyJson(why, query), text: whyText(why, query), notes };
}

export function whyText(why: Why, query: WhyQuery): string {
  if (why.targets.length === 0) return nothingDecided(why, query).join('\n');
  return why.targets.map((target) => targetText(target, query)).join('\n\n');
}

export function whyJson(why: Why, query: WhyQuery): object {
  return {
    time: rfc3339(query.timeMs),
    targets: why.targets.map((target) => ({
      target: target.target,
      groupKey: target.groupKey,
      verdict: verdict(target, query.timeMs),
      tickBefore: rfc3339(target.ticks.beforeMs),
      tickAfter: rfc3339(target.ticks.afterMs),
      decisions: target.around.map(decisionJson),
      standing: target.before.map(decisionJson),
    })),
    reasons: why.targets.length === 0 ? nothingDecided(why, query) : [],
  };
}

function targetText(target: TargetWhy, { timeMs }: WhyQuery): string {
  const { around, before } = target;
  const earlier = before.filter((decision) => !around.includes(decision)).toReversed();
  const shown = [...earlier, ...around];
  return [
    `${printable(target.target)}, group ${printable(target.groupKey)}`,
    verdict(target, timeMs),
    ...(shown.length === 0 ? [] : [decisionTable(shown)]),
  ].join('\n');
}
