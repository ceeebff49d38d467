import { appendFileSync } from 'node:fs';

import type { DedupStatus } from '@tandem/tandem';
import { launchTandem, type TandemPeer } from '@tandem/testing';

import { dedupStatus } from './tandem-api.ts';

export const SERVICES = ['ingest', 'dedup', 'rollup', 'forward'] as const;

export type Service = (typeof SERVICES)[number];

export interface InstanceOptions {
  readonly service: Service;
  readonly name: string;
  readonly config: string;
  readonly dir: string;
  readonly outputFile: string;
  readonly runWith?: ((name: string) => readonly string[]) | undefined;
}

/** A Tandem process that can be killed and restarted with the same address and configuration. */
export class Instance {
  readonly service: Service;
  readonly name: string;
  readonly #peer: TandemPeer;
  readonly #failures: string[] = [];
  #expectsEnd = false;
  #starting: Promise<void> = Promise.resolve();
  #isOver = false;

  private constructor(options: InstanceOptions, peer: TandemPeer) {
    this.service = options.service;
    this.name = options.name;
    this.#peer = peer;
    appendFileSync(options.outputFile, peer.process.output.text);
    peer.process.output.onLine((line) => appendFileSync(options.outputFile, `${line}\n`));
    this.#watch();
  }

  static async launch(options: InstanceOptions): Promise<Instance> {
    const { service, name, config, dir } = options;
    const runWith = options.runWith?.(name);
    return new Instance(options, await launchTandem({ command: service, name, config, dir, runWith }));
  }

  get url(): string {
    return this.#peer.url;
  }

  get port(): number {
    return Number(new URL(this.url).port);
  }

  get running(): boolean {
    return this.#peer.process.running;
  }

  /** Unexpected exits and failed starts. */
  get failures(): readonly string[] {
    return this.#failures;
  }

  /** Asks a dedup instance for its status, with a short timeout because it may be paused. */
  status(): Promise<DedupStatus> {
    return dedupStatus(this.url, 5000);
  }

  async kill(): Promise<void> {
    this.#expectsEnd = true;
    await this.#peer.process.kill();
    await this.#starting;
  }

  /** Restarts the process. Use {@link ready} to wait for it. */
  start(): void {
    if (this.#isOver) throw new Error(`cannot start ${this.name}: the run is over`);
    if (this.running) return;
    this.#expectsEnd = false;
    this.#starting = this.#peer.process.start().then(
      () => undefined,
      (error: unknown) => {
        if (!this.#expectsEnd) this.#failures.push(`${this.name} did not become ready: ${String(error)}`);
      },
    );
    this.#watch();
  }

  /** Resolves when the last start has succeeded or failed. */
  async ready(): Promise<void> {
    await this.#starting;
  }

  pause(): void {
    this.#peer.process.pause();
  }

  resume(): void {
    this.#peer.process.resume();
  }

  /** Sends SIGTERM and expects a clean exit. */
  async stop(): Promise<void> {
    this.#expectsEnd = true;
    await this.#starting;
    if (!this.running) return;
    const exit = await this.#peer.process.stop();
    if (exit.code !== 0) this.#failures.push(`${this.name} ended with ${exit.signal ?? String(exit.code)} on SIGTERM`);
  }

  /** Stops the process for good. */
  async end(): Promise<void> {
    this.#isOver = true;
    await this.stop();
  }

  #watch(): void {
    void this.#peer.process.exited.then(({ code, signal }) => {
      if (!this.#expectsEnd) this.#failures.push(`${this.name} exited unexpectedly: ${signal ?? String(code)}`);
    });
  }
}
