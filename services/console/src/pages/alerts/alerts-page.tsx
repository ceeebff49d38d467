import type { JSX } from 'preact';

import { linkTo, useAddress } from '../../live/address.ts';
import { Page, Tabs } from '../../ui/page.tsx';
import { AlertsTab } from './alerts-tab.tsx';
import { NotificationsTab } from './notifications-tab.tsx';
import { SilenceDetail } from './silence-detail.tsx';
import { EditSilence, SilenceForm } from './silence-form.tsx';
import { SilencesTab } from './silences-tab.tsx';

const TITLES: Readonly<Record<string, string>> = {
  alerts: 'Alerts',
  silences: 'Silences',
  notifications: 'Notifications',
};

export function AlertsPage(): JSX.Element {
  const [tab = 'alerts', id, verb] = useAddress().path;
  const tabs = Object.entries(TITLES).map(([name, title]) => ({
    name: title,
    link: linkTo([name]),
    isCurrent: name === tab,
  }));
  return (
    <Page title={TITLES[tab] ?? 'Alerts'} aside={<Tabs label="Alerting" tabs={tabs} />}>
      {tab === 'alerts' && <AlertsTab />}
      {tab === 'silences' && <Silences key={id} id={id} isEditing={verb === 'edit'} />}
      {tab === 'notifications' && <NotificationsTab />}
    </Page>
  );
}

function Silences({ id, isEditing }: { readonly id: string | undefined; readonly isEditing: boolean }): JSX.Element {
  const { query } = useAddress();
  if (id === undefined) return <SilencesTab />;
  if (id !== 'new') return isEditing ? <EditSilence id={id} /> : <SilenceDetail id={id} />;
  return <SilenceForm key={query.toString()} filter={query.get('filter') ?? ''} comment={query.get('comment') ?? ''} />;
}
