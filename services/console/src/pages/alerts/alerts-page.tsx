import type { JSX } from 'preact';

import { Page } from '../../ui/page.tsx';

export function AlertsPage(): JSX.Element {
  return <Page title="Alerts">{null}</Page>;
}
