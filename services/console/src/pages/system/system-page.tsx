import type { JSX } from 'preact';

import { Page } from '../../ui/page.tsx';

export function SystemPage(): JSX.Element {
  return <Page title="System">{null}</Page>;
}
