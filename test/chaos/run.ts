import { afterAll, afterEach, beforeAll, describe, test } from '@jest/globals';
import type { Log } from '@tandem/log';
import type { Election } from '@tandem/records';
import { kafka, Random, redis, testRuns, testSeed, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { Findings } from '../harness/judge/findings.ts';
import { auditDeduped, untilAudited } from '../harness/judge/log/audit-deduped.ts';
import { auditDelivery, mostRequestsRepeated } from '../harness/judge/log/audit-delivery.ts';
import {
  auditRollups,
  EVALUATION_INTERVAL_MS,
  QUERY_OFFSET_MS,
  rollupConfig,
} from '../harness/judge/log/audit-rollups.ts';
import { auditSamples } from '../harness/judge/log/audit-samples.ts';
import { type LogContents, readContents } from '../harness/judge/log/contents.ts';
import { Load } from '../harness/load/load.ts';
import { FlakyReceiver } from '../harness/servers/flaky-receiver.ts';
import { type Backend, type BackendSource, EMBEDDED, KafkaAndRedis, PARTITIONS } from '../harness/stage/backend.ts';
import { cleanUpOpenRuns, runAllSteps, settleAll, withCleanup } from '../harness/stage/cleanup.ts';
import type { Fleet, FleetSize } from '../harness/stage/fleet.ts';
import { launchAlternating, launchPipeline, type Pipeline } from '../harness/stage/pipeline.ts';
import { RollupProgress } from '../harness/stage/topics.ts';

/** The shortest timeout that the election settings allow. */
const FAILOVER_TIMEOUT_MS = 3000;
export const WATERMARK_DELAY_MS = 10_000;
export const TARGET = 'receiver';
/** The time between a sender's requests. A dense load takes most of a run's CPU, so it needs `TANDEM_RUNS`. */
const LOAD_INTERVAL_MS = Math.max(50, 250 / testRuns(1));

export interface RunOptions {
  readonly title: string;
  readonly source: BackendSource;
  readonly size: FleetSize;
  readonly clusters: readonly string[];
  readonly failoverTimeoutMs?: number;
  /** Of each dedup and forward process. */
  readonly threads?: number;
  /**
   * Senders, dedup and forward write once a second and nothing reloads, which leaves the CPU to the servers. The target
   * does not fail by itself, so every repeated sample is due to the scenario.
   */
  readonly isLight?: boolean;
}

export interface AuditResult {
  readonly findings: readonly string[];
  readonly elections: readonly Election[];
  /** The number of audited rule evaluations. */
  readonly evaluations: number;
  /** The encodings of the records in `deduped`. */
  readonly encodings: ReadonlySet<string>;
  /** The most requests that forward sent again at once. */
  readonly repeatedRequests: number;
}

interface Parts {
  readonly seed: number;
  readonly random: Random;
  readonly receiver: FlakyReceiver;
  readonly pipeline: Pipeline;
  readonly load: Load;
}

/** Runs real processes between a load and a receiver, for a scenario to disrupt and the judges to audit. */
export class ChaosRun {
  readonly options: RunOptions;
  readonly random: Random;
  readonly backend: Backend;
  readonly fleet: Fleet;
  readonly load: Load;
  readonly receiver: FlakyReceiver;
  readonly #parts: Parts;
  readonly #timeline: string[] = [];
  readonly #beganMs = performance.now();
  #failed = true;

  private constructor(options: RunOptions, parts: Parts) {
    this.options = options;
    this.#parts = parts;
    this.random = parts.random;
    this.backend = parts.pipeline.backend;
    this.fleet = parts.pipeline.fleet;
    this.load = parts.load;
    this.receiver = parts.receiver;
  }

  /** Resolves once the load is flowing. */
  static async start(options: RunOptions): Promise<ChaosRun> {
    const { source, size, clusters, isLight = false } = options;
    const seed = testSeed();
    const random = new Random(seed);
    const receiver = await new FlakyReceiver(random.fork(), isLight ? 0 : undefined).start();
    const ends = [() => receiver.stop()];
    try {
      const backend = await source.open();
      const rules = size.rollup === undefined ? '' : rollupConfig(backend.dir);
      const launch = isLight ? launchPipeline : launchAlternating;
      const pipeline = await launch(backend, pipelineConfig(options, receiver, random) + rules, size);
      ends.unshift(() => pipeline.stop({ keepOutput: true }));
      const ports = pipeline.fleet.of('ingest').map(({ port }) => port);
      const load = await Load.open({
        clusters,
        random: random.fork(),
        ports,
        intervalMs: isLight ? 1000 : LOAD_INTERVAL_MS,
      });
      load.start();
      return new ChaosRun(options, { seed, random, receiver, pipeline, load });
    } catch (error) {
      await runAllSteps(ends);
      throw error;
    }
  }

  /** Adds a step to the timeline that is printed with the result. */
  note(step: string): void {
    this.#timeline.push(`${((performance.now() - this.#beganMs) / 1000).toFixed(1)} s ${step}`);
  }

  /** Stops the load, waits for the pipeline to drain and audits everything. */
  async audit(): Promise<AuditResult> {
    this.note('the load ends');
    await this.fleet.startAll();
    await this.load.stop();
    const log = await this.backend.openLog();
    try {
      await untilAudited(log, this.backend.prefix, failoverTimeout(this.options));
      // Dedup may still hand on a standby's last samples, which the target would get after the log was read.
      await settleAll(this.fleet.of('dedup').map((member) => member.stop()));
      if (this.fleet.of('rollup').length > 0) await this.#rolledUp(log);
      // So may rollup with an evaluation that is ahead of the watermark.
      await settleAll(this.fleet.of('rollup').map((member) => member.stop()));
      const contents = await readContents(log, this.backend.prefix);
      await this.#arrived(contents);
      await this.fleet.stop();
      return this.#judge(contents);
    } finally {
      await log.close();
    }
  }

  /** Keeps the output of the processes if the run failed. */
  async stop(): Promise<void> {
    await runAllSteps([
      () => this.load.close(),
      () => this.#parts.pipeline.stop({ keepOutput: this.#failed }),
      () => this.receiver.stop(),
    ]);
  }

  describe(): string {
    const { ledger, lostAnswers } = this.load;
    const { seed, pipeline, receiver } = this.#parts;
    const { source, title } = this.options;
    return [
      `chaos: ${source.name}, ${title}: TANDEM_SEED=${seed}, output of the processes in ${pipeline.outputDir}`,
      `${ledger.acknowledgedRequests} requests acknowledged, ${ledger.repeatedRequests} sent again, ${lostAnswers} responses lost, ${receiver.deliveries.length} delivered`,
      `timeline: ${this.#timeline.join('; ')}`,
    ].join('\n');
  }

  #judge(contents: LogContents): AuditResult {
    const findings = new Findings();
    auditSamples(contents.samples, this.load.ledger, findings);
    auditDeduped(contents, failoverTimeout(this.options), findings);
    const elections = contents.elections.map(({ value }) => value);
    const evaluations = this.fleet.of('rollup').length > 0 ? auditRollups(contents, findings, QUERY_OFFSET_MS) : 0;
    const { repeats } = auditDelivery(this.receiver.deliveries, forwarded(contents), findings);
    const repeatedRequests = mostRequestsRepeated(this.receiver.deliveries);
    for (const refusal of this.load.ledger.refusals) findings.add('refused', refusal);
    for (const problem of this.receiver.problems) findings.add('bad request at the target', problem);
    for (const failure of this.fleet.failures) findings.add('process', failure);
    this.#failed = findings.lines.length > 0;
    this.note(
      `audited ${contents.samples.length} records of samples, ${contents.deduped.length} of deduped, ${elections.length} elections, ${evaluations} evaluations, ${repeats} repeats of at most ${repeatedRequests} requests`,
    );
    process.stderr.write(`${this.describe()}\n`);
    findings.excuses.print('the audit of the log');
    const encodings = new Set(contents.deduped.map(({ headers }) => headers.encoding ?? 'snappy'));
    return { findings: findings.lines, encodings, elections, evaluations, repeatedRequests };
  }

  async #rolledUp(log: Log): Promise<void> {
    const progress = new RollupProgress(log, this.backend.prefix);
    const dueMs = (await progress.dueMs(EVALUATION_INTERVAL_MS)) - QUERY_OFFSET_MS;
    await until(async () => (await progress.recordedMs()) >= dueMs, {
      what: `the evaluation at ${dueMs} in rollups`,
      intervalMs: 500,
      detail: () => this.describe(),
    });
  }

  async #arrived(contents: LogContents): Promise<void> {
    const records = forwarded(contents);
    await until(() => records.every(({ samples }) => samples.every((sample) => this.receiver.has(sample))), {
      what: 'everything of deduped and rollups at the target',
      intervalMs: 200,
      detail: () => this.describe(),
    });
  }
}

/** Returns the records that the target must get. The partitions of `rollups` are numbered after those of `deduped`. */
function forwarded({ deduped, rollups }: LogContents): LogContents['deduped'] {
  return [...deduped, ...rollups.map((record) => ({ ...record, partition: PARTITIONS + record.partition }))];
}

/**
 * Elections and watermarks are fast. The replay window is sometimes far too short, which forces dedup to look back.
 */
function pipelineConfig(options: RunOptions, { writeUrl }: FlakyReceiver, random: Random): string {
  const isLight = options.isLight === true;
  const target = isLight ? 'timeout: 5s, queue_config: { batch_send_deadline: 1s }' : '';
  return `
${options.threads === undefined ? '' : `process: { threads: ${options.threads} }`}
dedup:
  ${isLight ? 'commit_interval: 1s' : ''}
  update_timeout: 1s
  update_timeout_jitter: 0s
  failover_timeout: ${failoverTimeout(options)}ms
  replay_window: ${random.pick(['1s', '5s', '2m'])}
  watermark_delay: ${WATERMARK_DELAY_MS}ms
forward:
  targets: [{ name: ${TARGET}, url: "${writeUrl}", ${target} }]
`;
}

function failoverTimeout({ failoverTimeoutMs = FAILOVER_TIMEOUT_MS }: RunOptions): number {
  return failoverTimeoutMs;
}

/** Plays a scenario in a new run and returns the audit's result. */
export async function withRun(options: RunOptions, scenario: (run: ChaosRun) => Promise<void>): Promise<AuditResult> {
  const run = await ChaosRun.start(options);
  const play = async (): Promise<AuditResult> => {
    try {
      await scenario(run);
      return await run.audit();
    } catch (error) {
      process.stderr.write(`${run.describe()}\n`);
      throw error;
    }
  };
  return withCleanup(play, () => run.stop());
}

/** Returns the factor by which `TANDEM_CHAOS_ROUNDS` lengthens the scenarios. */
export function rounds(): number {
  return Math.max(1, Number(process.env['TANDEM_CHAOS_ROUNDS'] ?? 1));
}

export const RUN_TIMEOUT_MS = 480_000 * rounds();

const describeWith = await requires(kafka, redis);

export type Scenario = readonly [title: string, play: (source: BackendSource) => Promise<void>];

/**
 * Declares a test for each scenario. They take turns on the embedded log and on the shared Kafka and Redis, and the
 * next seed gives each the other log.
 *
 * @param first the log of the first scenario with the default seed
 */
export function describeInTurns(scenarios: readonly Scenario[], first: BackendSource['name'] = 'embedded'): void {
  const logOf = (at: number): BackendSource['name'] =>
    (at + testSeed()) % 2 === Number(first === 'embedded') ? 'embedded' : 'kafka';
  const { embedded, kafka: onKafka } = Object.groupBy(scenarios, (_, at) => logOf(at));
  afterEach(cleanUpOpenRuns);

  if (embedded !== undefined) {
    describe('separate services on the embedded log', () => {
      test.each(embedded)('%s', (_, expectScenario) => expectScenario(EMBEDDED), 2 * RUN_TIMEOUT_MS);
    });
  }

  if (onKafka !== undefined) {
    describeWith('separate services on Kafka and Redis', () => {
      let source: KafkaAndRedis;
      beforeAll(async () => {
        source = await KafkaAndRedis.shared();
      });
      afterAll(() => source.stop());
      test.each(onKafka)('%s', (_, expectScenario) => expectScenario(source), 2 * RUN_TIMEOUT_MS);
    });
  }
}
