import { CommandExit } from '@tandem/admin/command-exit';
import { durationFlag } from '@tandem/admin/command/flags';
import type { Host } from '@tandem/admin/command/host';
import type { StreamConfig } from '@tandem/admin/context';
import { formatJson } from '@tandem/admin/terminal/output';
import { pointInTime } from '@tandem/admin/text/point-in-time';
import { rfc3339 } from '@tandem/admin/text/times';
import { printable, unreadableNote } from '@tandem/admin/text/words';
import { parseMatchers } from '@tandem/alertmanager';
import { topicName } from '@tandem/log';

import { decisionJson } from '../../../decisions/format-decision.ts';
import { findWhy, type TargetWhy, type Why, type WhyQuery } from '../../nflog/why-evidence.ts';
import { nothingDecided, verdict } from '../../nflog/why-verdict.ts';
import { decisionTable } from './decision-table.ts';

interface NflogWhyFlags {
  readonly window: string;
  readonly cluster?: string;
  readonly json?: boolean;
}

const USAGE = `tandem nflog why 'alertname="Down"' 2026-03-01T03:12:00Z`;

/** Runs `tandem nflog why`, which explains why a notification was or was not sent at a given time. */
export async function nflogWhy(
  args: readonly string[],
  flags: NflogWhyFlags,
  host: Host<StreamConfig>,
): Promise<number> {
  const { operands, argv } = host.takeOperands(
    args,
    ['alert matchers', 'time'].map((name) => ({ name, usage: USAGE })),
  );
  const [text = '', time = ''] = operands;
  const parsed = parseMatchers(text, 'default');
  if (!parsed.ok) throw CommandExit.usage(`cannot read ALERTS: ${parsed.error}`);
  if (parsed.value.matchers.length === 0) throw CommandExit.usage(`ALERTS: no matchers: ${USAGE}`);
  const timeMs = pointInTime(time, Date.now());
  const windowMs = durationFlag('--window', flags.window, '30m') ?? 0;
  const query = { matchers: parsed.value.matchers, timeMs, windowMs, cluster: flags.cluster };
  return host.report(argv, async (reader, { stream }) => {
    const prefix = stream.kafka.topic_prefix;
    const notifications = topicName(prefix, 'notifications');
    const why = await findWhy(reader, { notifications, alerts: topicName(prefix, 'alerts') }, query);
    const notes = unreadableNote(notifications, why.unreadable);
    return { text: flags.json === true ? whyJson(why, query) : whyText(why, query), notes };
  });
}

export function whyText(why: Why, query: WhyQuery): string {
  if (why.targets.length === 0) return nothingDecided(why, query).join('\n');
  return why.targets.map((target) => targetText(target, query)).join('\n\n');
}

export function whyJson(why: Why, query: WhyQuery): string {
  return formatJson({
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
  });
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
