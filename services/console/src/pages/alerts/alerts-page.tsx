import type { AlertChoice } from '@tandem/api/alerts';
import type { JSX } from 'preact';

import { type Address, linkTo, useAddress } from '../../live/address.ts';
import { Page, Tabs } from '../../ui/page.tsx';
import { AlertPage } from './alert-page.tsx';
import { AlertsTab } from './alerts-tab.tsx';
import { HistoryTab } from './history-tab.tsx';
import { NotificationsTab } from './notifications-tab.tsx';
import { SilenceDetail } from './silence-detail.tsx';
import { EditSilence, SilenceForm } from './silence-form.tsx';
import { SilencesTab } from './silences-tab.tsx';

const TITLES: Readonly<Record<string, string>> = {
  alerts: 'Alerts',
  silences: 'Silences',
  notifications: 'Notifications',
  history: 'History',
};

/** Returns the alert whose page an address is. The second form is the link in the notification of a rule's alert. */
export function alertIn({ path: [first, second], query }: Address): AlertChoice | undefined {
  if (first === 'alerts' && second !== undefined) return { fingerprint: second };
  return first === 'rules' && second === 'why' && query.has('id') ? Object.fromEntries(query) : undefined;
}

export function AlertsPage(): JSX.Element {
  const address = useAddress();
  const choice = alertIn(address);
  if (choice !== undefined) return <AlertPage key={JSON.stringify(choice)} choice={choice} />;
  const [tab = 'alerts', id, verb] = address.path;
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
      {tab === 'history' && <HistoryTab isRanking={id === 'noisiest'} />}
    </Page>
  );
}

function Silences({ id, isEditing }: { readonly id: string | undefined; readonly isEditing: boolean }): JSX.Element {
  const { query } = useAddress();
  if (id === undefined) return <SilencesTab />;
  if (id !== 'new') return isEditing ? <EditSilence id={id} /> : <SilenceDetail id={id} />;
  return <SilenceForm key={query.toString()} filter={query.get('filter') ?? ''} comment={query.get('comment') ?? ''} />;
}
