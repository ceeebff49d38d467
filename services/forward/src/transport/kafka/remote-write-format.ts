import type { OutgoingRecord } from '@tandem/log';
import { declaredLength, encode, REQUEST_HEADERS } from '@tandem/remote-write';

import type { Request } from '../transport.ts';
import type { Address, Format } from './format.ts';

/** Each request is a record, with the headers that it would have in HTTP. */
export const REMOTE_WRITE_FORMAT: Format = { encoder: () => Promise.resolve(encodeRequest) };

/** All requests from one partition of the log go to one partition, which keeps their series in order. */
function encodeRequest({ body, protocol, sourcePartition = 0 }: Request, address: Address): OutgoingRecord[] {
  if (declaredLength(body) === encode(protocol, []).length) return [];
  const headers = { ...REQUEST_HEADERS[protocol], ...address.headers };
  return [{ topic: address.topic, partition: sourcePartition % address.partitions, key: null, value: body, headers }];
}
