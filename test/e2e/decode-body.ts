import { decode, type DecodedSample, decompress, type Protocol } from '@tandem/remote-write';

const MAX_DECODED_BYTES = 64 * 1_048_576;

export interface SentSeries {
  readonly labels: Readonly<Record<string, string>>;
  readonly samples: readonly DecodedSample[];
}

/** Decodes a compressed remote-write body. Throws if it is malformed. */
export function decodeBody(protocol: Protocol, body: Uint8Array): readonly SentSeries[] {
  const inflated = decompress(body, MAX_DECODED_BYTES);
  if (!inflated.ok) throw new Error(inflated.problem.message);
  const decoded = decode(protocol, inflated.data);
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return decoded.series.map(({ labels, samples }) => ({
    labels: Object.fromEntries(labels.map(({ name, value }) => [name, value])),
    samples,
  }));
}
