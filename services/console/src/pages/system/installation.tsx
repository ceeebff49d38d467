import { formatSeconds, UNKNOWN } from '@tandem/api/format';
import type { InstanceRow, Store } from '@tandem/api/system';
import type { JSX } from 'preact';

import { useNow, useView } from '../../live/hooks.ts';
import { Badge, Findings } from '../../ui/figures.tsx';
import { Card, Empty, Problem, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { FactList } from './fact-list.tsx';

const HEALTH = { ready: 'ok', 'not ready': 'warning', silent: 'failing' } as const;

const COLUMNS: readonly Column<InstanceRow>[] = [
  {
    name: 'Instance',
    cell: ({ services, url }) => (
      <>
        <strong>{services.join(', ')}</strong>
        <div class="muted">
          <code>{url}</code>
        </div>
      </>
    ),
  },
  {
    name: 'State',
    cell: ({ state, notReady }) => (
      <>
        <Badge health={HEALTH[state]}>{state}</Badge>
        {notReady.length > 0 && <div class="muted">{notReady.join('; ')}</div>}
      </>
    ),
  },
  { name: 'Version', cell: ({ version }) => version },
  {
    name: 'Configuration',
    cell: ({ configHash, isConfigOdd }) => (
      <>
        <code>{configHash}</code> {isConfigOdd && <Badge health="warning">differs</Badge>}
      </>
    ),
  },
  { name: 'Uptime', isNumeric: true, cell: (instance) => <Uptime {...instance} /> },
  {
    name: 'Clock',
    isNumeric: true,
    cell: ({ clockOffsetMs, isClockOff }) =>
      isClockOff ? <Badge health="warning">{describeOffset(clockOffsetMs)}</Badge> : describeOffset(clockOffsetMs),
  },
];

function Uptime({ startedAtMs, state }: InstanceRow): JSX.Element {
  const seconds = Math.round((useNow() - startedAtMs) / 1000);
  return <>{formatSeconds(state === 'silent' ? null : seconds)}</>;
}

/** The time that a report takes to reach the log hides offsets below a second. */
function describeOffset(offsetMs: number | null): string {
  if (offsetMs === null) return UNKNOWN;
  if (Math.abs(offsetMs) < 1000) return 'within 1s';
  return `${formatSeconds(Math.abs(offsetMs) / 1000)} ${offsetMs > 0 ? 'ahead' : 'behind'}`;
}

export function Instances(): JSX.Element {
  return (
    <Card title="Instances">
      <WhenLoaded view={useView('instances', {})}>
        {({ instances, findings, problem }) => (
          <>
            {problem !== null && <Problem>The reports of other processes cannot be read: {problem}</Problem>}
            {instances.length > 0 && <Table label="Instances" columns={COLUMNS} rows={instances} />}
            {instances.length === 0 && problem === null && <Empty>No instance reports to this log.</Empty>}
            {findings.length > 0 && <Findings findings={findings} />}
          </>
        )}
      </WhenLoaded>
    </Card>
  );
}

export function Stores(): JSX.Element {
  return (
    <WhenLoaded view={useView('stores', {})}>
      {({ log, leases, versions }) => (
        <div class="stores">
          <StoreCard {...log} />
          <StoreCard {...leases} />
          <Card title="Versions">
            <FactList facts={versions} />
          </Card>
        </div>
      )}
    </WhenLoaded>
  );
}

function StoreCard({ title, facts, findings }: Store): JSX.Element {
  return (
    <Card title={title} aside={findings.length === 0 && <Badge health="ok">ok</Badge>}>
      {findings.length > 0 && <Findings findings={findings} />}
      <FactList facts={facts} />
    </Card>
  );
}
