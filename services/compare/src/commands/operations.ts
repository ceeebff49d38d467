import { type Operation, operation } from '@tandem/admin/operation/operation';

import { COMPARE } from './parameters.ts';

export const COMPARE_OPERATIONS: readonly Operation[] = [
  operation({
    name: 'compare',
    summary: 'check a store against the replicas, or against another store',
    examples: ['tandem compare a=http://prom-a:9090 b=http://prom-b:9090 store=http://victoria:8428'],
    note: 'Needs no running Tandem. It exits with 1 if the store differs, and with 3 if it cannot tell.',
    role: 'local',
    json: 'print JSON, with every finding',
    parameters: COMPARE,
    load: async () => (await import('./compare.ts')).runCompare,
  }),
];
