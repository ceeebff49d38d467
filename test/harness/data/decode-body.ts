import { decode, type DecodedSample, decompress, encodingOf, type Protocol } from '@tandem/remote-write';

const MAX_DECODED_BYTES = 64 * 1_048_576;

export interface SentSeries {
  readonly labels: Readonly<Record<string, string>>;
  readonly samples: readonly DecodedSample[];
}

/** Decodes a compressed remote-write body. Throws if it is malformed. */
export function decodeBody(protocol: Protocol, body: Uint8Array): readonly SentSeries[] {
  const decoded = decode(protocol, inflateBody(body));
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return decoded.series.map(({ labels, samples }) => ({
    labels: Object.fromEntries(labels.map(({ name, value }) => [name, value])),
    samples,
  }));
}

/** Decompresses a remote-write body or a record's value. Throws if it is damaged. */
export function inflateBody(body: Uint8Array): Uint8Array {
  const inflated = decompress(body, MAX_DECODED_BYTES);
  if (!inflated.ok) throw new Error(inflated.problem.message);
  return inflated.data;
}

/** Throws if a body that was sent to a target has the log's compact encoding, which no store can read. */
export function assertSnappy(body: Uint8Array): void {
  if (encodingOf(body) !== 'snappy') throw new Error('the body is not a snappy block');
}
