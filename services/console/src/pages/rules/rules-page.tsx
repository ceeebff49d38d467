import type { JSX } from 'preact';

import { Page } from '../../ui/page.tsx';

export function RulesPage(): JSX.Element {
  return <Page title="Rules">{null}</Page>;
}
