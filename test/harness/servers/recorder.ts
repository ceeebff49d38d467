import type { IncomingMessage, ServerResponse } from 'node:http';

import { checkEncoding, protocolOf, WRITTEN_HEADERS } from '@tandem/remote-write';

import { assertSnappy, decodeBody, type SentSeries } from '../data/decode-body.ts';
import { type Sample, type Samples, scrapeTimes, seriesKey } from '../data/samples.ts';
import { LoopbackServer, readBody } from './loopback-server.ts';

/**
 * A remote-write target that keeps samples exactly as they arrive, whereas a store would sort, round or merge them.
 */
export class Recorder extends LoopbackServer {
  /** While this is set, it answers 503 and keeps nothing. */
  isDown = false;
  readonly #byCluster = new Map<string, Map<string, Sample[]>>();
  readonly #markers = new Map<string, Map<string, number[]>>();
  readonly #disorder: string[] = [];
  readonly #labels = new Set<string>();
  readonly #protocols = new Set<string>();
  #isResending: (() => Promise<boolean>) | undefined;

  /** Leaves out exact repeats of earlier samples if the sender, asked when they arrive, says that it had to resend. */
  excuseResends(isResending: () => Promise<boolean>): void {
    this.#isResending = isResending;
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (this.isDown) return void response.writeHead(503).end();
    await this.#take(request).then(
      () => response.writeHead(204).end(),
      (error: unknown) => response.writeHead(415).end(String(error)),
    );
  }

  /** Includes duplicates and excludes NaNs, such as stale markers. */
  samples(cluster: string): Samples {
    return this.#byCluster.get(cluster) ?? new Map<string, Sample[]>();
  }

  /** Returns the timestamps of the stale markers, by series. */
  markers(cluster: string): ReadonlyMap<string, readonly number[]> {
    return this.#markers.get(cluster) ?? new Map<string, number[]>();
  }

  /** Returns the timestamp of the newest `up` sample, or 0. */
  newestScrapeMs(cluster: string): number {
    return scrapeTimes(this.samples(cluster)).at(-1) ?? 0;
  }

  /** Samples that were not newer than their series' last one. */
  get disorder(): readonly string[] {
    return this.#disorder;
  }

  get labels(): readonly string[] {
    return [...this.#labels];
  }

  /** The distinct pairs of content type and version header. */
  get protocols(): readonly string[] {
    return [...this.#protocols];
  }

  async #take(request: IncomingMessage): Promise<void> {
    const received = await readBody(request);
    const contentType = request.headers['content-type'] ?? '';
    const protocol = protocolOf(contentType);
    const encoding = checkEncoding(request.headers['content-encoding']);
    if (!encoding.ok) throw new Error(encoding.problem.message);
    if (!protocol.ok) throw new Error(protocol.problem.message);
    assertSnappy(received);
    const sent = decodeBody(protocol.protocol, received);
    const series = this.#isResending === undefined ? sent : await this.#withoutResent(sent, this.#isResending);
    // An empty request only asks which protocol the store takes.
    if (sent.length > 0)
      this.#protocols.add(`${contentType} ${String(request.headers['x-prometheus-remote-write-version'])}`);
    for (const { labels, samples } of series) {
      this.#keep(
        labels,
        samples.filter(({ value }) => !Number.isNaN(value)),
      );
      const markers = samples.filter(({ stale }) => stale).map(({ timestampMs }) => timestampMs);
      if (markers.length > 0) this.#keepMarkers(labels, markers);
    }
  }

  async #withoutResent(
    sent: readonly SentSeries[],
    isResending: () => Promise<boolean>,
  ): Promise<readonly SentSeries[]> {
    const fresh = sent.map(({ labels, samples }) => {
      const kept = this.samples(labels['cluster'] ?? '').get(seriesKey(labels)) ?? [];
      const isNew = ({ timestampMs, value }: Sample): boolean =>
        !kept.some((earlier) => earlier.timestampMs === timestampMs && Object.is(earlier.value, value));
      return { labels, samples: samples.filter(isNew) };
    });
    const hasRepeats = fresh.some(({ samples }, i) => samples.length !== sent[i]?.samples.length);
    return hasRepeats && (await isResending()) ? fresh : sent;
  }

  #keepMarkers(labels: Readonly<Record<string, string>>, timesMs: readonly number[]): void {
    listOf(this.#markers, labels['cluster'] ?? '', seriesKey(labels)).push(...timesMs);
  }

  #keep(labels: Readonly<Record<string, string>>, samples: readonly Sample[]): void {
    for (const name of Object.keys(labels)) this.#labels.add(name);
    const list = listOf(this.#byCluster, labels['cluster'] ?? '', seriesKey(labels));
    for (const { timestampMs, value } of samples) {
      if (timestampMs <= (list.at(-1)?.timestampMs ?? -Infinity)) {
        this.#disorder.push(`${seriesKey(labels)} at ${timestampMs}`);
      }
      list.push({ timestampMs, value });
    }
  }
}

function listOf<T>(byCluster: Map<string, Map<string, T[]>>, cluster: string, series: string): T[] {
  const bySeries = byCluster.get(cluster) ?? new Map<string, T[]>();
  byCluster.set(cluster, bySeries);
  const list = bySeries.get(series) ?? [];
  bySeries.set(series, list);
  return list;
}

/** A remote-write target that keeps the compressed bodies without decoding them. */
export class BodyRecorder extends LoopbackServer {
  readonly #bodies = new Map<string, Uint8Array[]>();

  /** Returns the bodies that were posted to `/<name>`, in order of arrival. */
  bodies(name: string): readonly Uint8Array[] {
    return this.#bodies.get(name) ?? [];
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await readBody(request);
    const name = request.url?.slice(1) ?? '';
    this.#bodies.set(name, [...this.bodies(name), body]);
    // Without these headers a remote write 2.0 sender logs the request as lost.
    response.writeHead(204, Object.fromEntries(Object.values(WRITTEN_HEADERS).map((header) => [header, '0']))).end();
  }
}
