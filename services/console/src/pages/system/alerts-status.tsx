import type { AlertsStatus } from '@tandem/api/alerts';
import type { JSX } from 'preact';

import { useView } from '../../live/hooks.ts';
import { Snippet } from '../../ui/controls.tsx';
import { Badge } from '../../ui/figures.tsx';
import { Card, Empty, Page, WhenLoaded } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { RelativeTime } from '../../ui/times.tsx';
import { FactList } from './fact-list.tsx';

/** Stands for the System page where the console has only the pages about alerts. */
export function AlertsStatusPage(): JSX.Element {
  return (
    <Page title="Status">
      <WhenLoaded view={useView('alertsStatus', {})}>{(status) => status && <Cluster {...status} />}</WhenLoaded>
      <AlertsConfiguration />
    </Page>
  );
}

const PEER_COLUMNS: readonly Column<AlertsStatus['peers'][number]>[] = [
  { name: 'Peer', cell: ({ name }) => name },
  { name: 'Address', cell: ({ address }) => <code>{address}</code> },
];

function Cluster({ name, clusterState, peers, startedAtMs, compatibleVersion }: AlertsStatus): JSX.Element {
  const health = clusterState === 'ready' ? 'ok' : 'warning';
  const facts = [
    ['Name', name ?? 'none'],
    ['Started', <RelativeTime timeMs={startedAtMs} />],
    ['Tandem', useView('session', {}).result?.version],
    ['Alertmanager', `compatible with ${compatibleVersion}`],
  ] as const;
  return (
    <>
      <Card title="This instance">
        <FactList facts={facts} />
      </Card>
      <Card title="Cluster" aside={<Badge health={name === null ? 'idle' : health}>{clusterState}</Badge>}>
        {peers.length === 0 ? (
          <Empty>This instance has no peers.</Empty>
        ) : (
          <Table label="Peers" columns={PEER_COLUMNS} rows={peers} />
        )}
      </Card>
    </>
  );
}

export function AlertsConfiguration(): JSX.Element {
  return (
    <Card title="alertmanager.yml">
      <WhenLoaded view={useView('alertsStatus', {})}>
        {(status) =>
          status === null ? (
            <Empty>
              No alerts service runs. Set <code>alerts.config_file</code>, or start <code>tandem alerts</code>.
            </Empty>
          ) : (
            <>
              <p class="muted">
                This is what the alerts service
                {status.name !== null && (
                  <>
                    {' '}
                    on <bdi>{status.name}</bdi>
                  </>
                )}{' '}
                uses, with defaults and without secrets.
              </p>
              <Snippet label="Text of alertmanager.yml" text={status.yaml} />
            </>
          )
        }
      </WhenLoaded>
    </Card>
  );
}
