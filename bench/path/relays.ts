import { join } from 'node:path';

import type { Protocol } from '@tandem/remote-write';
import { createTopics, delay, type KafkaProcess, uniquePrefix, until } from '@tandem/testing';

import { launchNullSink, type NullSink, type SinkCounts } from '@tandem/system-tests/harness/servers/null-sink';
import { launchCountedTandem, type WorkCounts } from '@tandem/system-tests/harness/stage/work-counts';
import { expectArrived } from '../ingest/run.ts';
import type { ArrivalCounts, SubjectId } from '../ingest/subject.ts';
import { versionOfTandem } from '../ingest/tandem-subject.ts';
import { startVmagent, type VmagentSubject } from '../ingest/vmagent-subject.ts';

/** The protocol that the pairs send, and the one that the store receives. */
export const ROUTES = {
  '1.0': { from: 'v1', to: 'v1' },
  '2.0': { from: 'v2', to: 'v2' },
  '2.0-to-1.0': { from: 'v2', to: 'v1' },
} as const;

export type RouteId = keyof typeof ROUTES;

export const ROUTE_IDS = Object.keys(ROUTES) as RouteId[];

/** The values of `stream.encoding`. */
export const ENCODINGS = ['snappy', 'compact'] as const;

export type Encoding = (typeof ENCODINGS)[number];

/** What both replicas of all pairs have sent. */
export interface Sent {
  readonly requests: number;
  readonly samples: number;
  /** The number of samples that the first replica of each pair has sent. Tandem elects that replica. */
  readonly samplesOfOne: number;
}

/** A program between the pairs and a sink. */
export interface Relay {
  readonly subject: SubjectId;
  readonly route: RouteId;
  readonly version: string;
  readonly pid: number;
  readonly brokerPid?: number;
  readonly writeUrl: string;
  /** What sets it apart from its subject with the defaults. */
  readonly variant?: string | undefined;
  /** The folder that holds Tandem's log, and the sink behind the program. */
  readonly logPath?: string;
  readonly sink?: NullSink;
  /** Only Tandem counts its work. */
  readonly work?: () => Promise<WorkCounts>;
  /** Starts counting what reaches the sink. */
  begin(): Promise<Delivery>;
  stop(): Promise<void>;
}

interface Delivery {
  /** Resolves when the program has no work left, without causing it any. */
  idle(sent: Sent): Promise<void>;
  /** Throws unless the sink has what it should. It may have `later` more samples, which only a standby still scraped. */
  verify(sent: Sent, later?: number): Promise<void>;
}

/** The variant of vmagent that a user would run in Tandem's place. */
export const DEDUPLICATING = 'deduplicating';

export const DEDUP_FLAGS = ['-streamAggr.dedupInterval=15s', '-streamAggr.dropInputLabels=__replica__'];

export async function vmagentRelay(variant: 'zstd' | 'snappy', isPinned = true): Promise<Relay> {
  const vmagent = await startVmagent(variant, isPinned);
  return relayOf(vmagent, (sent, arrived) => expectArrived(vmagent, [sent], arrived));
}

/** It keeps one sample of a series in every 15 s, so a slower job can have those of both replicas. */
export async function deduplicatingVmagentRelay(): Promise<Relay> {
  const relay = relayOf(await startVmagent('zstd', false, DEDUP_FLAGS), (sent, { requests, samples }) => {
    if (requests !== sent.requests || samples < sent.samplesOfOne / 2 || samples >= sent.samples)
      throw new Error(
        `vmagent read ${requests} of ${sent.requests} requests, and kept ${samples} of ${sent.samples} samples`,
      );
  });
  return { ...relay, variant: DEDUPLICATING };
}

function relayOf(vmagent: VmagentSubject, verify: (sent: Sent, arrived: ArrivalCounts) => void): Relay {
  return {
    subject: vmagent.description.id,
    route: '1.0',
    version: vmagent.description.version,
    pid: vmagent.pids[0] ?? 0,
    writeUrl: vmagent.writeUrls[0] ?? '',
    sink: vmagent.sink,
    begin: async () => {
      const arrival = await vmagent.begin();
      return {
        idle: () => arrival.idle(),
        verify: async (sent) => verify(sent, await arrival.count()),
      };
    },
    stop: () => vmagent.stop(),
  };
}

/** The last commits follow the last delivery, and count too. */
const SETTLE_MS = 500;

export interface TandemChoices extends Pick<Relay, 'variant'> {
  /** Without a broker, the log is embedded. */
  readonly broker?: KafkaProcess | undefined;
  readonly encoding?: Encoding;
  readonly compression?: 'zstd' | 'compact';
  readonly threads?: number;
  /** The command of another build. */
  readonly script?: string;
}

/** Starts `tandem up`, with defaults for all that is not chosen. */
export async function tandemRelay(route: RouteId, choices: TandemChoices = {}): Promise<Relay> {
  const { broker, script } = choices;
  const { to } = ROUTES[route];
  const sink = await launchNullSink(to, choices.compression !== undefined);
  const config = configOf(sink.writeUrl, to, choices);
  if (broker !== undefined) await createTopics(config);
  const tandem = await launchCountedTandem({ command: 'up', config, script });
  return {
    subject: broker === undefined ? 'tandem-embedded' : 'tandem-kafka',
    route,
    version: await versionOfTandem(),
    pid: tandem.process.pid,
    ...(broker && { brokerPid: broker.pid }),
    writeUrl: `${tandem.url}/api/v1/write`,
    variant: choices.variant,
    logPath: broker?.dataPath ?? join(tandem.dir, 'data'),
    sink,
    work: tandem.work,
    begin: async () => {
      const before = await sink.counts();
      let arrived = 0;
      const isDecided = async (expected: number): Promise<boolean> => {
        const { samples, opaqueRequests } = await sink.counts();
        arrived = samples - before.samples;
        return arrived >= expected || opaqueRequests > 0;
      };
      return {
        idle: async ({ samplesOfOne }) => {
          await until(() => isDecided(samplesOfOne), {
            what: `${samplesOfOne} samples at the sink`,
            intervalMs: 50,
            detail: () => `${arrived} arrived\n${tandem.process.output.tail()}`,
          });
          await delay(SETTLE_MS);
        },
        verify: async ({ samplesOfOne }, later) => expectOneCopy(samplesOfOne, before, await sink.counts(), later),
      };
    },
    stop: async () => {
      await tandem.stop();
      await sink.stop();
    },
  };
}

export function configOf(
  url: string,
  protocol: Protocol,
  { broker, encoding, compression, threads }: TandemChoices,
): string {
  const target = {
    name: 'store',
    url,
    compression,
    ...(protocol === 'v2' && { protobuf_message: 'io.prometheus.write.v2.Request' }),
  };
  const driver = broker && {
    driver: 'kafka',
    kafka: { brokers: broker.brokers, replication_factor: 1, topic_prefix: uniquePrefix('path') },
  };
  const stream = { ...driver, ...(encoding === 'compact' && { encoding }) };
  const process = threads === undefined ? undefined : { threads };
  return JSON.stringify({ storage: { path: 'data' }, process, stream, forward: { targets: [target] } });
}

/** Throws unless the sink received the samples that one replica sent, all readable and without a replica label. */
export function expectOneCopy(sent: number, before: SinkCounts, after: SinkCounts, later = 0): void {
  const arrived = after.samples - before.samples;
  if (after.opaqueRequests > 0) throw new Error(`the sink could not read ${after.opaqueRequests} requests`);
  if (arrived < sent || arrived > sent + later)
    throw new Error(`a replica sent ${sent} samples, but ${arrived} arrived`);
  if (after.replicaRequests > 0) throw new Error(`${after.replicaRequests} requests still had a replica label`);
}
