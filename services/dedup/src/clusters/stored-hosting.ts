import type { RecordHeaders } from '@tandem/log';
import { headersOf, readHeader } from '@tandem/records';

import type { Hosting, OwnSenders } from '../election/cluster-state.ts';

export function encodeHosting({ own, witness }: Hosting): RecordHeaders {
  return headersOf({ ownHeardAtMs: own === null ? 0 : own?.heardAtMs, ownPausesMs: own?.pausesMs.join(), witness });
}

export function decodeHosting(headers: RecordHeaders): Hosting {
  const own = ownSendersIn(headers);
  const witness = readHeader(headers, 'witness');
  return { ...(own !== undefined && { own }), ...(witness !== undefined && { witness }) };
}

function ownSendersIn(headers: RecordHeaders): OwnSenders | null | undefined {
  const heardAtMs = readHeader(headers, 'ownHeardAtMs');
  if (heardAtMs === undefined) return undefined;
  const pausesMs = readHeader(headers, 'ownPausesMs')?.split(',').map(Number).filter(Number.isFinite) ?? [];
  return heardAtMs === 0 ? null : { heardAtMs, pausesMs };
}
