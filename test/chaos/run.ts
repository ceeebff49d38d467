import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { topicName, type Log, type TopicId } from '@tandem/log';
import { Random, testSeed, until } from '@tandem/testing';

import { auditDeduped } from './audit/audit-deduped.ts';
import { auditDelivery, longestRepeatMs } from './audit/audit-delivery.ts';
import { auditRollups } from './audit/audit-rollups.ts';
import { auditSamples } from './audit/audit-samples.ts';
import { readContents, type Contents } from './audit/contents.ts';
import { Findings } from './audit/findings.ts';
import { Oracle, type ExpectedElection } from './audit/oracle.ts';
import { takeAll, withEnd } from './ending.ts';
import { Load } from './load/load.ts';
import { type Backend, type BackendSource, PARTITIONS } from './stage/backend.ts';
import { Fleet, type FleetSize } from './stage/fleet.ts';
import { Receiver } from './stage/receiver.ts';
import { RollupProgress } from './stage/rollup-progress.ts';
import { rollupConfig } from './stage/rules.ts';

/** The shortest timeout that the election settings allow. */
const FAILOVER_TIMEOUT_MS = 3000;
export const TARGET = 'receiver';

export interface RunOptions {
  readonly title: string;
  readonly source: BackendSource;
  readonly size: FleetSize;
  readonly clusters: readonly string[];
  /** The minimum time between a sender's requests. The default of 25 keeps two cores busy. */
  readonly intervalMs?: number;
  readonly failoverTimeoutMs?: number;
}

export interface Verdict {
  readonly findings: readonly string[];
  readonly elections: readonly ExpectedElection[];
  /** The number of audited rule evaluations. */
  readonly evaluations: number;
  /** The longest period of sending that forward repeated. */
  readonly repeatedMs: number;
}

interface Parts {
  readonly seed: number;
  readonly random: Random;
  readonly receiver: Receiver;
  readonly backend: Backend;
  readonly fleet: Fleet;
  readonly load: Load;
  readonly outputDir: string;
}

/** Runs real processes between a load and a receiver, for a scenario to disrupt and the judges to audit. */
export class ChaosRun {
  readonly options: RunOptions;
  readonly random: Random;
  readonly backend: Backend;
  readonly fleet: Fleet;
  readonly load: Load;
  readonly #parts: Parts;
  readonly #story: string[] = [];
  readonly #beganMs = performance.now();
  #failed = true;

  private constructor(options: RunOptions, parts: Parts) {
    this.options = options;
    this.#parts = parts;
    this.random = parts.random;
    this.backend = parts.backend;
    this.fleet = parts.fleet;
    this.load = parts.load;
  }

  /** Resolves once the load is flowing. */
  static async start(options: RunOptions): Promise<ChaosRun> {
    const { title, source, size, clusters, intervalMs = 25 } = options;
    const seed = testSeed();
    const random = new Random(seed);
    const outputDir = mkdtempSync(join(tmpdir(), `tandem-chaos-${source.name}-${title.replaceAll(' ', '-')}-`));
    const backend = await source.open();
    const ends: (() => Promise<unknown>)[] = [() => backend.remove()];
    try {
      const receiver = await new Receiver(random.fork()).start();
      ends.unshift(() => receiver.stop());
      const rules = size.rollup === undefined ? '' : rollupConfig(backend.dir);
      const config = backend.config + pipelineConfig(options, receiver, random) + rules;
      const fleet = await Fleet.launch({ config, dir: backend.dir }, outputDir, size);
      ends.unshift(() => fleet.stop());
      const ports = fleet.of('ingest').map(({ port }) => port);
      const load = await Load.open({ clusters, random: random.fork(), ports, intervalMs });
      load.start();
      return new ChaosRun(options, { seed, random, receiver, backend, fleet, load, outputDir });
    } catch (error) {
      await takeAll(ends);
      throw error;
    }
  }

  /** Adds a step to the timeline that is printed with the result. */
  note(step: string): void {
    this.#story.push(`${((performance.now() - this.#beganMs) / 1000).toFixed(1)} s ${step}`);
  }

  /** Stops the load, waits for the pipeline to drain and audits everything. */
  async audit(): Promise<Verdict> {
    this.note('the load ends');
    await this.fleet.startAll();
    await this.load.stop();
    const log = await this.backend.openLog();
    try {
      await this.#settled(log);
      if (this.fleet.of('rollup').length > 0) await this.#rolledUp(log);
      const contents = await this.#readWhenWhole(log);
      await this.#arrived(contents);
      await this.fleet.stop();
      return this.#judge(contents);
    } finally {
      await log.close();
    }
  }

  /** Keeps the output of the processes if the run failed. */
  async stop(): Promise<void> {
    await takeAll([
      () => this.load.close(),
      () => this.fleet.stop(),
      () => this.#parts.receiver.stop(),
      () => this.backend.remove(),
    ]);
    if (!this.#failed) rmSync(this.#parts.outputDir, { recursive: true, force: true });
  }

  describe(): string {
    const { ledger, lostAnswers } = this.load;
    const { seed, outputDir, receiver } = this.#parts;
    const { source, title } = this.options;
    return [
      `chaos: ${source.name}, ${title}: TANDEM_SEED=${seed}, output of the processes in ${outputDir}`,
      `${ledger.acknowledgedRequests} requests acknowledged, ${ledger.repeatedRequests} sent again, ${lostAnswers} answers lost, ${receiver.deliveries.length} delivered`,
      `story: ${this.#story.join('; ')}`,
    ].join('\n');
  }

  #judge(contents: Contents): Verdict {
    const findings = new Findings();
    auditSamples(contents.samples, this.load.ledger, findings);
    const expected = new Oracle(failoverTimeout(this.options)).judge(contents.samples);
    auditDeduped(contents, expected, findings);
    const evaluations = this.fleet.of('rollup').length > 0 ? auditRollups(contents, findings) : 0;
    const { rewinds } = auditDelivery(this.#parts.receiver.deliveries, forwarded(contents), findings);
    const repeatedMs = longestRepeatMs(this.#parts.receiver.deliveries, forwarded(contents));
    for (const refusal of this.load.ledger.refusals) findings.add('refused', refusal);
    for (const problem of this.#parts.receiver.problems) findings.add('bad request at the target', problem);
    for (const surprise of this.fleet.surprises) findings.add('process', surprise);
    this.#failed = findings.lines.length > 0;
    this.note(
      `audited ${contents.samples.length} records of samples, ${contents.deduped.length} of deduped, ${expected.elections.length} elections, ${evaluations} evaluations, ${rewinds} rewinds of at most ${repeatedMs} ms`,
    );
    process.stderr.write(`${this.describe()}\n`);
    return { findings: findings.lines, elections: expected.elections, evaluations, repeatedMs };
  }

  async #settled(log: Log): Promise<void> {
    const topic = this.#topic('samples');
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const { end } = await log.bounds(topic, partition);
      const position = async (): Promise<number> =>
        (await log.committed(`${this.backend.prefix}dedup`, topic, partition)) ?? 0;
      await until(async () => (await position()) >= end, {
        what: `dedup at the end (${end}) of partition ${partition}`,
        intervalMs: 100,
        detail: () => this.describe(),
      });
    }
  }

  /**
   * Reads the log once `deduped` is as expected, or after a timeout so that the audit can report the difference.
   * Dedup's offset can reach the end earlier, because a seam may still be catching up and Kafka makes a transaction
   * visible partition by partition.
   */
  async #readWhenWhole(log: Log): Promise<Contents> {
    const read = (): Promise<Contents> => readContents(log, this.backend.prefix);
    const whole = async (): Promise<Contents | false> => {
      const [contents, findings] = [await read(), new Findings()];
      auditDeduped(contents, new Oracle(failoverTimeout(this.options)).judge(contents.samples), findings);
      return findings.lines.length === 0 && contents;
    };
    return until(whole, { what: 'all of deduped', intervalMs: 2000 }).catch(read);
  }

  async #rolledUp(log: Log): Promise<void> {
    const progress = new RollupProgress(log, this.backend.prefix);
    const dueMs = await progress.dueMs();
    await until(async () => (await progress.recordedMs()) >= dueMs, {
      what: `the evaluation at ${dueMs} in rollups`,
      intervalMs: 100,
      detail: () => this.describe(),
    });
  }

  async #arrived(contents: Contents): Promise<void> {
    const records = forwarded(contents);
    await until(() => records.every(({ samples }) => samples.every((sample) => this.#parts.receiver.has(sample))), {
      what: 'everything of deduped and rollups at the target',
      intervalMs: 200,
      detail: () => this.describe(),
    });
  }

  #topic(id: TopicId): string {
    return topicName(this.backend.prefix, id);
  }
}

/** Returns the records that the target must get. The partitions of `rollups` are numbered after those of `deduped`. */
function forwarded({ deduped, rollups }: Contents): Contents['deduped'] {
  return [...deduped, ...rollups.map((record) => ({ ...record, partition: PARTITIONS + record.partition }))];
}

/**
 * Elections and watermarks are fast. The replay window is sometimes far too short, which forces dedup to look back.
 */
function pipelineConfig(options: RunOptions, { writeUrl }: Receiver, random: Random): string {
  return `
dedup:
  update_timeout: 1s
  update_timeout_jitter: 0s
  failover_timeout: ${failoverTimeout(options)}ms
  replay_window: ${random.pick(['1s', '5s', '2m'])}
  watermark_delay: 10s
forward:
  targets: [{ name: ${TARGET}, url: "${writeUrl}" }]
`;
}

function failoverTimeout({ failoverTimeoutMs = FAILOVER_TIMEOUT_MS }: RunOptions): number {
  return failoverTimeoutMs;
}

/** Plays a scenario in a new run and returns the audit's result. */
export async function withRun(options: RunOptions, scenario: (run: ChaosRun) => Promise<void>): Promise<Verdict> {
  const run = await ChaosRun.start(options);
  const play = async (): Promise<Verdict> => {
    try {
      await scenario(run);
      return await run.audit();
    } catch (error) {
      process.stderr.write(`${run.describe()}\n`);
      throw error;
    }
  };
  return withEnd(play, () => run.stop());
}
