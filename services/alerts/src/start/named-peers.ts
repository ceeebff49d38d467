import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import type { Server } from 'node:http';

import { parseAddress } from '@tandem/runtime/config/address';
import { TandemError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import { markFile, type ProbeAnswer, probePeer, probeServer, type ProbeSubject } from './peer-probe.ts';

const PROBE_INTERVAL_MS = 5000;

const REMEDY =
  'Give all instances the same Kafka in tandem.yaml, "stream: { driver: kafka, kafka: { brokers: [HOST:9092] } }", ' +
  'or on one machine the same --storage.path. If each is meant to page by itself, remove --cluster.peer';

/** What the flags say about the peers of Alertmanager's gossip. */
export interface PeerFlags {
  /** `--cluster.peer` */
  readonly peers: readonly string[];
  /** `--cluster.listen-address` */
  readonly listenAddress: string;
}

interface NamedPeersOptions extends PeerFlags, ProbeSubject {
  readonly logger: Logger;
  readonly intervalMs?: number;
}

/**
 * Checks that the instances in `--cluster.peer` run on this one's log, because otherwise each pages and has silences of
 * its own. Only a peer's answer counts: an address cannot tell a container with the same folder from another machine,
 * and a peer that is down must not stop this instance.
 */
export class NamedPeers {
  readonly #options: NamedPeersOptions;
  readonly #server: Server;
  /** The peers whose last answer was that they run on another log. */
  #apart: readonly string[] = [];
  #unanswering: readonly string[] = [];
  #state: 'starting' | 'running' | 'stopped' = 'starting';
  #timer: NodeJS.Timeout | undefined;
  #mark: string | undefined;

  constructor(options: NamedPeersOptions) {
    this.#options = options;
    this.#server = probeServer(options, () => this.#state === 'starting');
  }

  /** @throws {TandemError} `TANDEM_ALERTS_PEER_APART` if a peer runs on another log */
  async start(): Promise<void> {
    // It answers before it asks, so that of two instances that start together at least one hears the other.
    await this.#listen();
    const answers = await this.#probe();
    const apart = peersThatSaid(answers, ['other', 'other-starting']);
    if (apart.length > 0) {
      await this.stop();
      throw new TandemError('TANDEM_ALERTS_PEER_APART', `cannot form a cluster: ${problemOf(apart)}. ${REMEDY}`);
    }
    this.#state = 'running';
    this.#probeLater();
  }

  async stop(): Promise<void> {
    this.#state = 'stopped';
    clearTimeout(this.#timer);
    this.#server.close().closeAllConnections();
    await this.#removeMark();
  }

  /** Says why the instance is not ready, if a peer has turned out to run on another log since the start. */
  problem(): string | undefined {
    return this.#apart.length === 0 ? undefined : problemOf(this.#apart);
  }

  /** Instances on one machine may have the same address, of which the first answers. */
  async #listen(): Promise<void> {
    const { listenAddress, logger } = this.#options;
    const address = parseAddress(listenAddress);
    if (address === undefined) return;
    const report = (error: Error): void =>
      logger.info({ address: listenAddress, err: error.message }, 'cannot answer the probes of peers');
    this.#server.on('error', report).listen({ port: address.port, host: address.host || undefined });
    await once(this.#server, 'listening').catch(() => undefined);
  }

  #probeLater(): void {
    const { peers, intervalMs = PROBE_INTERVAL_MS } = this.#options;
    if (this.#state !== 'running' || peers.length === 0) return;
    this.#timer = setTimeout(() => void this.#probeAgain(), intervalMs).unref();
  }

  /** A peer that is still starting is about to be refused, and must not make this instance unready. */
  async #probeAgain(): Promise<void> {
    const answers = await this.#probe();
    if (this.#state !== 'running') return;
    this.#reportUnanswering(answers);
    const apart = peersThatSaid(answers, ['other']);
    if (apart.some((peer) => !this.#apart.includes(peer))) {
      this.#options.logger.error({ problem: problemOf(apart), remedy: REMEDY }, 'the cluster has fallen apart');
    }
    this.#apart = apart;
    this.#probeLater();
  }

  /** Such a peer is down, or it runs and was given no flag that opens its cluster address. */
  #reportUnanswering(answers: Answers): void {
    const peers = answers.filter(([, said]) => said.every((answer) => answer === 'unknown')).map(([peer]) => peer);
    if (peers.some((peer) => !this.#unanswering.includes(peer))) {
      const remedy = 'if it runs, give it --cluster.listen-address and the same log, or each instance pages by itself';
      this.#options.logger.warn({ peers: peers.join(' '), remedy }, 'a peer does not answer');
    }
    this.#unanswering = peers;
  }

  /** Without its mark, a peer in the same folder would look like one in another, so it then asks nobody. */
  async #probe(): Promise<Answers> {
    const { peers, log } = this.#options;
    if (peers.length === 0) return [];
    const mark = randomUUID();
    try {
      if (log.driver === 'embedded') {
        this.#mark = markFile(log, mark);
        await writeFile(this.#mark, '', { mode: 0o600 });
      }
      return await Promise.all(peers.map(async (peer) => [peer, await probePeer(peer, this.#options, mark)] as const));
    } catch {
      return [];
    } finally {
      await this.#removeMark();
    }
  }

  async #removeMark(): Promise<void> {
    if (this.#mark !== undefined) await rm(this.#mark, { force: true }).catch(() => undefined);
  }
}

type Answers = readonly (readonly [peer: string, answers: readonly ProbeAnswer[]])[];

function peersThatSaid(answers: Answers, wanted: readonly ProbeAnswer[]): readonly string[] {
  return answers.filter(([, said]) => said.some((answer) => wanted.includes(answer))).map(([peer]) => peer);
}

function problemOf(peers: readonly string[]): string {
  const flags = peers.map((peer) => `--cluster.peer=${peer}`).join(' ');
  return `${flags} runs on another log, so pages would double and silences would hold on one instance only`;
}
