import type { MetricKind } from '@tandem/aggregates/entries';
import { Inventory, type Seen } from '@tandem/aggregates/savings';
import type { LogRecord, RecordReader } from '@tandem/log';
import { FingerprintMap, sortedLabels } from '@tandem/promql';
import { HEADER, isAggregates, isBody } from '@tandem/records';
import { type Family, inflate, METRIC_TYPE, type SampleReader, strip, toV1 } from '@tandem/remote-write';
import { readBody } from '@tandem/rollup/offline';
import { entryOf } from '@tandem/runtime/maps';

export interface InventoryRequest {
  readonly topics: { readonly deduped: string; readonly rollups: string };
  readonly tenant?: string | undefined;
  readonly cluster?: string | undefined;
  /** Times of the log, Unix ms. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly maxDecodedBytes: number;
}

/** Reads the series of a span of time from the log. */
export class InventoryReader {
  unreadable = 0;
  isCutShort = false;
  readonly #log: RecordReader;
  readonly #request: InventoryRequest;
  readonly #hasReadEnough: () => boolean;

  constructor(log: RecordReader, request: InventoryRequest, hasReadEnough: () => boolean) {
    this.#log = log;
    this.#request = request;
    this.#hasReadEnough = hasReadEnough;
  }

  raw(): Promise<Inventory> {
    const { topics, cluster } = this.#request;
    return this.#read(
      topics.deduped,
      (headers) => isBody(headers) && (cluster ?? headers[HEADER.cluster]) === headers[HEADER.cluster],
    );
  }

  aggregatesOf(target: string): Promise<Inventory> {
    return this.#read(
      this.#request.topics.rollups,
      (headers) => isAggregates(headers) && headers[HEADER.target] === target,
    );
  }

  async #read(topic: string, isWanted: (headers: LogRecord['headers']) => boolean): Promise<Inventory> {
    const { tenant, fromMs, toMs, maxDecodedBytes } = this.#request;
    const inventory = new Inventory(toMs - fromMs);
    const readers = new Map<string, SampleReader>();
    const described = new Set<string>();
    for (let partition = (await this.#log.partitions(topic)) - 1; partition >= 0; partition--) {
      const from = await this.#log.offsetAt(topic, partition, Math.max(0, fromMs));
      const until = await this.#log.offsetAt(topic, partition, toMs + 1);
      for await (const { records } of this.#log.read({ topic, partition, from, until })) {
        if ((this.isCutShort ||= this.#hasReadEnough())) return inventory;
        for (const record of records) {
          const own = record.headers[HEADER.tenant] ?? '';
          if (!isWanted(record.headers) || (tenant ?? own) !== own) continue;
          const problem = readBody(record, maxDecodedBytes, () =>
            entryOf(readers, own, () => readerInto(inventory, own)),
          );
          if (problem !== undefined) this.unreadable++;
          else for (const family of familiesIn(record, described, maxDecodedBytes)) declare(inventory, family);
        }
      }
    }
    return inventory;
  }
}

function readerInto(inventory: Inventory, tenant: string): SampleReader {
  const ids = new FingerprintMap();
  const all: Seen[] = [];
  let begun = (): Seen | undefined => undefined;
  const note = (_series: number, timeMs: number, value: unknown): void => {
    const seen = begun();
    if (seen === undefined) return;
    seen.samples++;
    seen.firstMs = Math.min(seen.firstMs, timeMs);
    seen.lastMs = Math.max(seen.lastMs, timeMs);
    seen.isHistogram ||= typeof value === 'object';
  };
  return {
    series: (high, low, readLabels) => {
      const labels = ids.get(high, low) === undefined ? sortedLabels(readLabels()) : [];
      // A series that only ends in the span does not count.
      begun = () => {
        if (ids.get(high, low) === undefined) ids.set(high, low, all.push(inventory.add(tenant, labels)) - 1);
        return all[ids.get(high, low) ?? -1];
      };
      return 0;
    },
    sample: note,
    histogram: note,
    stale: () => undefined,
  };
}

/** Version 1.0 has metadata in requests of its own, and 2.0 with every series. */
function familiesIn({ headers, value }: LogRecord, described: Set<string>, maxBytes: number): readonly Family[] {
  const isV1 = headers[HEADER.protocol]?.startsWith('1.0') === true;
  if (value === null || (isV1 && Number(headers[HEADER.samples]) > 0)) return [];
  const isNew = (family: string): boolean => described.size < described.add(family).size;
  const read = inflate(value, maxBytes, (data) =>
    isV1 ? strip('v1', data, { exemplars: false, histograms: false, families: true }) : toV1(data, isNew),
  );
  return read.ok && read.value.ok ? read.value.families : [];
}

const KINDS: ReadonlyMap<number, MetricKind> = new Map([
  [METRIC_TYPE.counter, 'counter'],
  [METRIC_TYPE.gauge, 'gauge'],
]);

/** OpenMetrics names a counter's family without `_total`, and a gauge may have that name. */
function declare({ declared }: Inventory, { name, type }: Family): void {
  const kind = KINDS.get(type);
  if (kind !== undefined && declared.get(name) !== 'gauge') declared.set(name, kind);
}
