import type { Finding } from '@tandem/api/common';

import { warning } from './finding.ts';

/** Brokers take an unknown rack without a word, and the traffic between zones is billed as before. */
export function rackFindings(rack: string, ofBrokers: ReadonlySet<string>): readonly Finding[] {
  if (ofBrokers.has(rack)) return [];
  const remedy =
    ofBrokers.size === 0
      ? 'No broker has a broker.rack. Set it on the brokers, or remove the key.'
      : `The running brokers are in ${[...ofBrokers].sort().join(', ')}. A provider may use the IDs of zones instead of their names.`;
  return [warning(`stream.kafka.client_rack (${rack}) matches no broker, so samples are read across zones.`, remedy)];
}
