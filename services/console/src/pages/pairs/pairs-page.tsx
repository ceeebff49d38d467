import type { JSX } from 'preact';

import { useAddress } from '../../live/address.ts';
import { PairListPage } from './pair-list.tsx';
import { PairPage } from './pair-page.tsx';

export function PairsPage(): JSX.Element {
  const [, tenant, cluster] = useAddress().path;
  if (tenant === undefined || cluster === undefined) return <PairListPage />;
  return <PairPage key={JSON.stringify([tenant, cluster])} tenant={tenant} cluster={cluster} />;
}
