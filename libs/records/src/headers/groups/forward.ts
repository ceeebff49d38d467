import { group, header } from '../header.ts';
import { FLAG, TEXT } from '../types.ts';

export const FORWARD_GROUPS = {
  aggregates: group('`aggregates`', ['forward'], {
    target: header('target', TEXT, 'The ID of the store that it is for.'),
    ofCluster: header('of-cluster', TEXT, 'The cluster whose aggregates a body has.'),
  }),
  rejected: group('The record inside a reject', ['forward'], {
    relabeled: header('relabeled', FLAG, 'It has been through the store’s relabeling already.'),
    targetTenant: header('target-tenant', TEXT, 'The tenant at the store that its series named before the relabeling.'),
    refusedPart: header(
      'refused-part',
      TEXT,
      'A digest of the store’s `tenant_from`, a space, and the tenant whose part of the record was refused.',
    ),
  }),
};
