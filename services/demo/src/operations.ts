import { type Operation, operation } from '@tandem/admin/operation/operation';
import { takes } from '@tandem/admin/operation/parameters';

import type { DemoHost } from './tour/stage.ts';

export const DEMO_OPERATIONS: readonly Operation<unknown, DemoHost>[] = [
  operation({
    name: 'sink',
    summary: 'run a remote-write store that checks for reordering, gaps and duplicates, with results at /report',
    shortSummary: 'run a remote-write store that checks for reordering, gaps and duplicates',
    examples: ['tandem sink --listen-address=127.0.0.1:9471'],
    role: 'local',
    parameters: {
      listenAddress: takes.text('--listen-address <address>', 'address to listen on', '127.0.0.1:9470'),
      replicaLabel: takes.text('--replica-label <label>', 'label that series must not have', '__replica__'),
      maxSeries: takes.count('--max-series <number>', 'maximum number of series to check', '100000'),
    },
    load: async () => (await import('./sink/command.ts')).runSink,
  }),
  operation({
    name: 'demo',
    summary: 'tour the console with a pair, a failover, a rule and an alert',
    examples: ['tandem demo'],
    role: 'local',
    parameters: { keep: takes.switch('--keep', 'run on with a handover now and then, and give the verdict at Ctrl-C') },
    load: async () => (await import('./tour/command.ts')).demo,
  }),
];
