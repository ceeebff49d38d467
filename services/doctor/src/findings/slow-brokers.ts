import type { Finding } from '@tandem/api/common';

import { type Facts, listed, seriesOf } from './facts.ts';

/** From here on, round trips limit a partition before its cluster is large enough to be spread for the CPU's sake. */
const SLOW_SECONDS = 0.1;

/** It goes by the instances' own writes, because a command may run elsewhere, and a broker may be slow only to write. */
export function slowBrokerFindings({ instances }: Facts): readonly Finding[] {
  const slow = seriesOf(instances, 'tandem_log_broker_write_seconds').filter(({ value }) => value >= SLOW_SECONDS);
  if (slow.length === 0) return [];
  const brokers = listed(slow.map(({ labels }) => labels['broker'] ?? ''));
  const slowestMs = Math.round(1000 * Math.max(...slow.map(({ value }) => value)));
  return [
    {
      health: 'warning',
      isLimited: true,
      problem: `A broker is slow or far away (${brokers}), which delays samples and limits what a partition carries.`,
      remedy: `A write takes ${slowestMs} ms or more. Check the broker’s disks and replication, or run Tandem nearer to it. If dedup lags, list the largest clusters in stream.spread.`,
      link: '#/system',
    },
  ];
}
