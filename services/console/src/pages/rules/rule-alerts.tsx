import { formatCount } from '@tandem/api/format';
import { RULE_HEALTH, type RuleAlerting } from '@tandem/api/rules';
import type { JSX } from 'preact';

import { linkTo } from '../../live/address.ts';
import { Badge, Labels } from '../../ui/figures.tsx';
import { RelativeTime } from '../../ui/times.tsx';

/** The pending and firing alerts of one rule. */
export function RuleAlerts({ alerts, firing, pending }: RuleAlerting): JSX.Element | null {
  if (alerts.length === 0) return null;
  return (
    <ul class="rule-alerts" aria-label="Alerts">
      {alerts.map(({ labels, filter, summary, state, activeAtMs, value }) => (
        <li key={JSON.stringify(labels)}>
          <div class="row">
            <Badge health={RULE_HEALTH[state]}>{state}</Badge>
            <Labels labels={labels} />
            <span class="muted">
              value {value}, began <RelativeTime timeMs={activeAtMs} />
            </span>
            <a href={linkTo(['rules', 'why'], { labels: filter })}>Why?</a>
          </div>
          {summary !== '' && <bdi>{summary}</bdi>}
        </li>
      ))}
      {firing + pending > alerts.length && (
        <li class="muted">
          In all, {formatCount(firing)} firing and {formatCount(pending)} pending. Rollup’s <code>/api/v1/alerts</code>{' '}
          lists every one.
        </li>
      )}
    </ul>
  );
}
