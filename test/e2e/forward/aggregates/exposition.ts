// Prometheus' protobuf exposition format, which is the only one that has native histograms.

export const CONTENT_TYPE =
  'application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited';

type Bytes = readonly number[];
type Labels = Readonly<Record<string, string>>;

/** The `MetricType` of each kind of family, and the field of `Metric` that holds its values. */
const KINDS = {
  counter: { type: 0, field: 3 },
  gauge: { type: 1, field: 2 },
  summary: { type: 2, field: 4 },
  histogram: { type: 4, field: 7 },
} as const;

export function family(name: string, kind: keyof typeof KINDS, series: readonly (readonly [Labels, Bytes])[]): Buffer {
  const { type, field } = KINDS[kind];
  const metrics = series.map(([labels, value]) => {
    const pairs = Object.entries(labels).map(([label, content]) => nested(1, text(1, label), text(2, content)));
    return nested(4, ...pairs, nested(field, value));
  });
  const message = joined([text(1, name), integer(3, type), ...metrics]);
  return Buffer.from(joined([varint(message.length), message]));
}

/** The value of a counter or a gauge. */
export function plain(value: number): Bytes {
  return double(1, value);
}

export function summary(count: number, sum: number, quantiles: readonly (readonly [rank: number, number])[]): Bytes {
  const ranks = quantiles.map(([rank, value]) => nested(3, double(1, rank), double(2, value)));
  return joined([integer(1, count), double(2, sum), ...ranks]);
}

/** Observations in the buckets that end at 2^first, 2^(first + 1) and so on. */
export interface Observations {
  readonly first: number;
  readonly counts: readonly number[];
}

export function classicHistogram(observations: Observations): Bytes {
  let below = 0;
  const buckets = observations.counts.map((count, at) =>
    nested(3, integer(1, (below += count)), double(2, 2 ** (observations.first + at))),
  );
  return joined([totals(observations), ...buckets]);
}

export function nativeHistogram(observations: Observations): Bytes {
  const { first, counts } = observations;
  const span = nested(12, signed(1, first), integer(2, counts.length));
  const deltas = counts.map((count, at) => signed(13, count - (counts[at - 1] ?? 0)));
  return joined([totals(observations), signed(5, 0), double(6, 2 ** -128), span, ...deltas]);
}

function totals({ first, counts }: Observations): Bytes {
  const count = counts.reduce((all, each) => all + each, 0);
  const sum = counts.reduce((all, each, at) => all + each * 0.75 * 2 ** (first + at), 0);
  return joined([integer(1, count), double(2, sum)]);
}

function joined(parts: readonly Bytes[]): Bytes {
  return ([] as number[]).concat(...parts);
}

function varint(value: number): Bytes {
  return value < 128 ? [value] : [128 + (value % 128), ...varint(Math.floor(value / 128))];
}

function integer(field: number, value: number): Bytes {
  return [field * 8, ...varint(value)];
}

function signed(field: number, value: number): Bytes {
  return integer(field, value < 0 ? -2 * value - 1 : 2 * value);
}

const EIGHT_BYTES = Buffer.alloc(8);

function double(field: number, value: number): Bytes {
  EIGHT_BYTES.writeDoubleLE(value);
  return [field * 8 + 1, ...EIGHT_BYTES];
}

function text(field: number, value: string): Bytes {
  return nested(field, [...Buffer.from(value)]);
}

function nested(field: number, ...parts: readonly Bytes[]): Bytes {
  const content = joined(parts);
  return joined([[field * 8 + 2], varint(content.length), content]);
}
