import { formatSeconds } from '@tandem/api/format';
import type { Pair, Replica } from '@tandem/api/pairs';
import type { JSX } from 'preact';

import { useNow } from '../../live/hooks.ts';
import { Badge } from '../../ui/figures.tsx';

const ROLE_HEALTH = { elected: 'ok', standby: 'idle', gone: 'failing' } as const;

export function Role({ pair, replica }: { readonly pair: Pair; readonly replica: Replica }): JSX.Element {
  const { role } = replica;
  const isInDoubt = role === 'elected' && (pair.failoverAtMs !== null || pair.health === 'failing');
  return (
    <Badge health={isInDoubt ? 'warning' : ROLE_HEALTH[role]}>
      {role === 'elected' && pair.isPinned ? 'elected, pinned' : role}
    </Badge>
  );
}

export function Verdicts({ pair: { findings } }: { readonly pair: Pair }): JSX.Element {
  const healthOf = new Map(findings.map(({ verdict, health }) => [verdict, health]));
  return (
    <span class="labels">
      {findings.length === 0 && <Badge health="ok">ok</Badge>}
      {Array.from(healthOf, ([verdict, health]) => (
        <Badge key={verdict} health={health}>
          {verdict}
        </Badge>
      ))}
    </span>
  );
}

/** Counts down from dedup's last record of the cluster. The replica may have come back since, so the text gives its age. */
export function Countdown({ pair }: { readonly pair: Pair }): JSX.Element | null {
  const nowMs = useNow();
  const { failoverAtMs, failoverTimeoutMs, heardAtMs } = pair;
  if (failoverAtMs === null || failoverTimeoutMs === null) return null;
  const leftMs = Math.max(0, failoverAtMs - nowMs);
  const ageSeconds = Math.round((nowMs - (heardAtMs ?? nowMs)) / 1000);
  return (
    <div class="countdown warning">
      <strong>{leftMs === 0 ? 'Failover is due' : `Failover in ${formatSeconds(Math.ceil(leftMs / 1000))}`}</strong>
      <progress
        aria-label="Silence of the elected replica"
        max={failoverTimeoutMs}
        value={failoverTimeoutMs - leftMs}
      />
      <small class="muted">as dedup saw it {formatSeconds(ageSeconds)} ago</small>
    </div>
  );
}

export function Freshness({ pairs }: { readonly pairs: readonly Pair[] }): JSX.Element {
  const seconds = Math.max(0, ...pairs.map(({ recordedEveryMs }) => recordedEveryMs)) / 1000;
  return (
    <small class="muted">
      Elections appear at once. The rest can be {formatSeconds(seconds)} old, because dedup records a cluster once per{' '}
      <code>dedup.update_timeout</code>.
    </small>
  );
}
