import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { type Log, partitionOf, physicalTopicName, type TopicId, topicName } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { type Cluster, clusterKey, clusterRecord, isBody } from '@tandem/records';
import { createTopics, runTandem, until } from '@tandem/testing';

import { decodeBody } from '../../harness/data/decode-body.ts';
import { type Backend, type BackendSource, PARTITIONS } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { holdTime, releaseTime } from '../../harness/stage/hold-time.ts';
import { launchPipeline, type Pipeline } from '../../harness/stage/pipeline.ts';
import { committedOffsets, readTopic, recordedTimesIn } from '../../harness/stage/topics.ts';
import { RUN_TIMEOUT_MS } from '../run.ts';
import { type Destination, type FedSeries, recordsOfStep, STEP_MS, TENANT, watermarks } from './feed.ts';
import { CLUSTERS, type Results, RULES, SERIES } from './rules.ts';

export interface StageOptions {
  /** The number of steps that lie in the past. */
  readonly pastSteps: number;
  readonly series?: readonly FedSeries[];
  readonly rules?: readonly { readonly record: string; readonly expr: string }[];
  /** The time of step 0, to repeat another run. */
  readonly startMs?: number;
}

/** Only the test's watermarks move time, so that the wall clock does not overtake the old samples. */
const SECTIONS = `
dedup: { watermark_patience: 1d }
rollup: { rule_files: [rules.yml], evaluation_interval: 10m }
`;

/** Rollup processes on a log into whose `deduped` the test writes hours of samples within seconds. */
export class Stage {
  readonly startMs: number;
  readonly #series: readonly FedSeries[];
  readonly #stops: (() => Promise<void>)[] = [];
  #layout = { version: 0, partitions: PARTITIONS, shards: {} as Destination['shards'] };
  #opened: { readonly backend: Backend; readonly log: Log } | undefined;
  #pipeline: Pipeline | undefined;
  /** The number of steps that have been written. */
  steps = 0;

  constructor({ pastSteps, series = SERIES, startMs }: StageOptions) {
    this.startMs = startMs ?? (Math.floor(Date.now() / STEP_MS) - pastSteps + 1) * STEP_MS;
    this.#series = series;
  }

  /** Runs a scenario on a new log, with one instance to begin with. */
  static async run<T>(source: BackendSource, options: StageOptions, play: (stage: Stage) => Promise<T>): Promise<T> {
    const stage = new Stage(options);
    try {
      await stage.#start(source, options.rules ?? RULES);
      return await play(stage);
    } finally {
      await runAllSteps(stage.#stops);
    }
  }

  get log(): Log {
    if (this.#opened === undefined) throw new Error('the log is not open');
    return this.#opened.log;
  }

  get pipeline(): Pipeline {
    if (this.#pipeline === undefined) throw new Error('rollup has not started');
    return this.#pipeline;
  }

  topic(id: TopicId): string {
    return topicName(this.#opened?.backend.prefix ?? '', id);
  }

  async #start(source: BackendSource, rules: NonNullable<StageOptions['rules']>): Promise<void> {
    const opened = await source.open();
    this.#stops.unshift(() => opened.remove());
    const isEmbedded = source.name === 'embedded';
    const config = isEmbedded ? opened.config.replace('driver: embedded', '$&, samples_retention_time: 2d') : undefined;
    const backend = { ...opened, config: config ?? opened.config };
    if (isEmbedded) await createTopics(backend.config);
    // The embedded log dates records like their samples, so a restart there replays only the last hour.
    const now = (): number => this.#timeOf(this.steps - 1);
    const log = await (isEmbedded ? openEmbeddedLog({ path: join(backend.dir, 'data/log'), now }) : backend.openLog());
    this.#opened = { backend, log };
    this.#stops.unshift(() => log.close());
    await writeFile(join(backend.dir, 'rules.yml'), JSON.stringify({ groups: [{ name: 'long', rules }] }));
    await log.append(watermarks(this.#timeOf(-1), this.#destination));
    await holdTime(log, this.#samplesTopic);
    const pipeline = await launchPipeline(backend, SECTIONS, { rollup: 1 });
    this.#pipeline = pipeline;
    this.#stops.unshift(() => runAllSteps([() => pipeline.fleet.stop(), () => log.close(), () => pipeline.stop()]));
    // Without committed offsets, the stages would start after the samples.
    for (const [group, id] of [
      ['rollup', 'deduped'],
      ['rollup-merge', 'partials'],
    ] as const) {
      const offsets = (): ReturnType<typeof committedOffsets> =>
        committedOffsets(log, backend.prefix + group, this.topic(id));
      await until(async () => !(await offsets()).includes(undefined), { what: `the claims of ${group}` });
    }
    // Rules that find samples at their start would have their windows filled while the test is still writing.
    const isListed = async (): Promise<boolean> => (await log.bounds(this.topic('window-index'), 0)).end > 0;
    await until(isListed, { what: 'the coverage of the long windows' });
  }

  #timeOf(step: number): number {
    return this.startMs + step * STEP_MS;
  }

  get #samplesTopic(): string {
    return physicalTopicName(this.topic('samples'), this.#layout.version);
  }

  get #destination(): Destination {
    return { ...this.#layout, topic: physicalTopicName(this.topic('deduped'), this.#layout.version) };
  }

  /** Whether the next step makes a span due for sealing. */
  get isBeforeSeal(): boolean {
    return this.#timeOf(this.steps) % (3 * STEP_MS) === 0;
  }

  async feed(steps: number): Promise<void> {
    for (let left = steps; left > 0; left--) {
      const step = this.steps++;
      await this.log.append(recordsOfStep(this.#series, { step, timeMs: this.#timeOf(step) }, this.#destination));
    }
  }

  /** Waits until every merge partition has recorded the last step. */
  async untilRecorded(): Promise<void> {
    const isRecorded = async (): Promise<boolean> => {
      const done = new Set<number>();
      const topic = physicalTopicName(this.topic('rollups'), this.#layout.version);
      for await (const { partition, record } of readTopic(this.log, topic)) {
        if (recordedTimesIn(record)?.includes(this.#timeOf(this.steps - 1)) === true) done.add(partition);
      }
      return done.size === PARTITIONS;
    };
    await until(isRecorded, {
      what: `the results of step ${this.steps - 1}`,
      intervalMs: 500,
      timeoutMs: RUN_TIMEOUT_MS,
    });
  }

  /** Waits for the last step, and returns all that was recorded in all layouts. */
  async results(): Promise<Results> {
    await this.untilRecorded();
    const results: Results = {};
    for (let version = 0; version <= this.#layout.version; version++) {
      for await (const { record } of readTopic(this.log, physicalTopicName(this.topic('rollups'), version))) {
        if (record.value === null || !isBody(record.headers)) continue;
        for (const { labels, samples } of decodeBody('v1', record.value)) {
          for (const { timestampMs, value } of samples) {
            (results[`${Object.values(labels).join()} ${(timestampMs - this.startMs) / STEP_MS}`] ??= []).push(value);
          }
        }
      }
    }
    return results;
  }

  async grow(partitions: number): Promise<void> {
    await this.#changeLayout(['grow', `--to=${partitions}`], { partitions });
  }

  /** Spreads clusters over shards, by name. */
  async renew(shards: Destination['shards']): Promise<void> {
    // The command finds the clusters in the records that dedup keeps of them.
    const topic = physicalTopicName(this.topic('clusters'), this.#layout.version);
    const clusters = CLUSTERS.filter((cluster) => cluster !== '').map((cluster) => {
      const key = clusterKey(TENANT, cluster);
      const times = {
        electedAtMs: 0,
        heardAtMs: Date.now(),
        receivedAtMs: Date.now(),
        failoverTimeoutMs: 30_000,
        fromTimestampMs: null,
      };
      const state = { epoch: 1, replica: 'a', sourceOffset: 0, shards: this.#layout.shards[cluster] ?? 1 };
      // Fields with a schema default can be omitted.
      const fields: object = { tenant: TENANT, cluster, ...times, ...state };
      const partition = partitionOf(key, this.#layout.partitions);
      return { topic, partition, key, ...clusterRecord.encode(fields as Cluster) };
    });
    await this.log.append(clusters);
    const { backend, configFile } = this.pipeline;
    const spread = JSON.stringify(Object.entries(shards).map(([cluster, count]) => ({ cluster, shards: count })));
    const config = backend.config.replace(/( *)partitions: \d+(,?)/u, `$&\n$1spread: ${spread}$2`);
    await writeFile(configFile, config + SECTIONS);
    await this.#changeLayout(['renew'], { shards });
  }

  async #changeLayout(args: readonly string[], change: Partial<Omit<Destination, 'topic'>>): Promise<void> {
    const { backend, configFile } = this.pipeline;
    const [{ exit, output }] = await Promise.all([
      runTandem(['topics', ...args, `--config.file=${configFile}`], { cwd: backend.dir }),
      releaseTime(this.log, this.#samplesTopic, `${backend.prefix}dedup`),
    ]);
    if (exit.code !== 0) throw new Error(`cannot change the layout: ${output}`);
    this.#layout = { ...this.#layout, ...change, version: this.#layout.version + 1 };
    await holdTime(this.log, this.#samplesTopic);
  }
}
