import type { JSX } from 'preact';

import { Page } from '../../ui/page.tsx';

export function PairsPage(): JSX.Element {
  return <Page title="Pairs">{null}</Page>;
}
