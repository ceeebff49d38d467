import { compress, encode } from '@tandem/remote-write';

import { TimedBody } from '../../harness/data/timed-body.ts';
import { GROWN_LABEL } from './plan.ts';

export type LabelSet = Readonly<Record<string, string>>;

export const PER_REQUEST = 2000;

/** Rules with windows of days read the first metric, rules with short windows the second, and the third is aggregated. */
const KINDS: readonly { readonly target: LabelSet; readonly metric: LabelSet }[] = [
  { target: { job: 'apiserver' }, metric: { __name__: 'apiserver_request_total', verb: 'GET', code: '200' } },
  {
    target: { job: 'kubelet', metrics_path: '/metrics/cadvisor' },
    metric: { __name__: 'container_cpu_usage_seconds_total', image: 'web', namespace: 'shop', pod: 'web' },
  },
  { target: { job: 'web' }, metric: { __name__: 'http_requests_total', code: '200' } },
];

const INSTANCE_MARK = '@@@@';
const BATCH_MARK = '########';
const VALUE_MARK = Math.PI;
const STALE_MARKER = Buffer.from('020000000000f07f', 'hex');

const instanceOf = (target: number): string => String(target).padStart(INSTANCE_MARK.length, '0');

/** Returns what a healthy target has, with `up` last. */
export function steadySeries(target: number, counter: number): [LabelSet, number][] {
  const kind = KINDS[target % KINDS.length];
  const own = { ...kind?.target, instance: instanceOf(target) };
  return [
    ...['a', 'b', 'c', 'd'].map((resource): [LabelSet, number] => [{ ...own, ...kind?.metric, resource }, counter]),
    [{ ...own, __name__: 'kube_pod_info', namespace: 'shop', pod: 'web', node: 'one' }, 1],
    [{ ...own, __name__: 'up' }, 1],
  ];
}

export function requestOf(series: readonly [LabelSet, number][], external: LabelSet, timestampMs: number): Uint8Array {
  return compress(encodeSeries(series, external, timestampMs));
}

function encodeSeries(series: readonly [LabelSet, number][], external: LabelSet, timestampMs: number): Uint8Array {
  const sorted = series.map(([labels, value]) => ({
    labels: Object.entries({ ...labels, ...external })
      .map(([name, text]) => ({ name, value: text }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    samples: [{ value, timestampMs }],
  }));
  return encode('v1', sorted);
}

/** A request of series with ids. It is overwritten in place, because encoding would cost more than Tandem's work. */
export class FloodRequest {
  readonly #body: TimedBody;
  readonly #instances: readonly number[];
  readonly #batches: readonly number[];
  readonly #values: readonly number[];

  /** Returns one for each kind of target. */
  static all(external: LabelSet): FloodRequest[] {
    return KINDS.map(({ target, metric }) => new FloodRequest({ ...external, ...target, ...metric }));
  }

  private constructor(labels: LabelSet) {
    const series = Array.from({ length: PER_REQUEST }, (_, at): [LabelSet, number] => [
      { instance: INSTANCE_MARK, [GROWN_LABEL]: `${BATCH_MARK}-${at}` },
      VALUE_MARK,
    ]);
    this.#body = new TimedBody('v1', encodeSeries(series, labels, Date.now()));
    this.#instances = this.#find(Buffer.from(INSTANCE_MARK));
    this.#batches = this.#find(Buffer.from(BATCH_MARK));
    this.#values = this.#find(bytesOf(VALUE_MARK));
  }

  of(target: number, batch: number, value: number | 'stale', timestampMs: number): Uint8Array {
    this.#fill(this.#instances, Buffer.from(instanceOf(target)));
    this.#fill(this.#batches, Buffer.from(String(batch).padStart(BATCH_MARK.length, '0')));
    this.#fill(this.#values, value === 'stale' ? STALE_MARKER : bytesOf(value));
    return this.#body.withTimestamps(() => timestampMs).value;
  }

  #find(mark: Uint8Array): number[] {
    const raw = Buffer.from(this.#body.raw);
    const offsets = [];
    for (let at = raw.indexOf(mark); at >= 0; at = raw.indexOf(mark, at + mark.length)) offsets.push(at);
    return offsets;
  }

  #fill(offsets: readonly number[], bytes: Uint8Array): void {
    for (const at of offsets) this.#body.raw.set(bytes, at);
  }
}

function bytesOf(value: number): Uint8Array {
  return new Uint8Array(Float64Array.of(value).buffer);
}
