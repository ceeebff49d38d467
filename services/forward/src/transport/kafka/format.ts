import type { OutgoingRecord, RecordHeaders } from '@tandem/log';

import type { Request } from '../transport.ts';

/** Where a request's records go, and the headers that they all have. */
export interface Address {
  readonly topic: string;
  readonly partitions: number;
  readonly headers: RecordHeaders;
}

/** @throws {UnfitError} */
export type Encoder = (request: Request, address: Address) => OutgoingRecord[];

/** Turns requests into a topic's records. */
export interface Format {
  /** @throws {RegistryError} */
  encoder(): Promise<Encoder>;
}

/** A request cannot be written as it is, but a part of it may be. */
export class UnfitError extends Error {
  override readonly name = 'UnfitError';
  readonly fault: 'size' | 'content';

  constructor(fault: UnfitError['fault'], message: string) {
    super(message);
    this.fault = fault;
  }
}
