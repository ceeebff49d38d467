import { abandonedAmong, isHeldAmong } from '@tandem/admin/status/abandoned';
import { type Log, topicName } from '@tandem/log';
import { readRecordedIds } from '@tandem/rollup';
import {
  type FilesVersion,
  filesVersionOf,
  type LoadedSets,
  readRules,
  RULE_SET_METRICS,
  SharedFiles,
  withFilesVersion,
} from '@tandem/rule-sources';
import { type Component, Supervisor } from '@tandem/runtime/lifecycle';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { runWithin, SerialQueue } from '@tandem/runtime/time';

import { problemOfRulesTopic } from '../../setup/log/rules-topic.ts';
import { LOGGED_HEAD_START_MS, type PlannedRules, type RulesVersion, type RunningRules } from './running-rules.ts';
import type { ServiceOptions } from './service-parts.ts';

interface FollowedFilesOptions extends Pick<ServiceOptions, 'config' | 'metrics' | 'instances'> {
  readonly log: Log;
  readonly running: RunningRules;
  readonly logger: Logger;
}

const LOOK_INTERVAL_MS = 2000;
/** An outage must not hold up a reload. Its files come into force once the log is back. */
const RELOAD_WAIT_MS = 5000;

/** Keeps the running rules equal to the version of the files that the log has in force. */
export class FollowedFiles implements Component {
  readonly name = 'rule files';
  readonly #options: FollowedFilesOptions;
  readonly #stopping = new AbortController();
  readonly #queue = new SerialQueue();
  /** What this instance has read. */
  #own: PlannedRules;
  /** It is absent if the topic is unusable, and the instance runs its own files. */
  #shared: SharedFiles | undefined;
  #applied: FilesVersion | undefined;

  constructor(options: FollowedFilesOptions, own: PlannedRules) {
    this.#options = options;
    this.#own = own;
  }

  /**
   * Sets the rules to start with.
   *
   * @param isStandIn whether they are the last good copy of files that were refused
   * @throws {LogError}
   */
  async load(own: PlannedRules, isStandIn: boolean, sets: LoadedSets | undefined, signal: AbortSignal): Promise<void> {
    const { config, running, logger } = this.#options;
    this.#own = own;
    const problem = await problemOfRulesTopic(config, signal);
    if (problem !== undefined) {
      const remedy = 'Run "tandem topics create", grant rollup Read and Write on the topic rule-sets, and restart.';
      logger.warn({ problem, remedy }, 'cannot keep the rule files in the log, so this instance runs its own');
      running.reset(own, sets?.present);
      return;
    }
    const shared = this.#share(isStandIn);
    await shared.look(signal);
    // The groups of earlier versions may have yet to hand over, in this instance's partitions too.
    const versions = this.#versionsOf(shared, sets);
    const topic = topicName(config.stream.kafka.topic_prefix, 'rollups');
    const recorded =
      versions.length === 1 ? new Set<string>() : await readRecordedIds(this.#options.log, topic, signal);
    running.resume(versions, recorded);
    this.#shared = shared;
    this.#applied = shared.inForce;
    this.#publishHash();
  }

  start(): void {
    if (this.#shared === undefined) return;
    const problem = 'cannot follow the rule files in the log, trying again';
    const task = { name: 'rule files', problem, signal: this.#stopping.signal };
    void new Supervisor(this.#options).repeat(task, { intervalMs: LOOK_INTERVAL_MS }, () => this.#look());
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** Applies a reload, and resolves to whether the rules have changed. */
  async reload(own: PlannedRules): Promise<boolean> {
    const { running } = this.#options;
    const shared = this.#shared;
    this.#own = own;
    if (shared === undefined) return running.reload(own);
    const isOffered = shared.offer(versionOf(own));
    this.#publishHash();
    // The next look reports a failure, and tries again.
    if (isOffered) await runWithin(() => this.#look().catch(() => undefined), RELOAD_WAIT_MS);
    // The keys that no version has may have changed too.
    return this.#apply(shared.inForce) || isOffered;
  }

  /** Returns the rules as they were after each of the last changes to the files or the sets, oldest first. */
  #versionsOf({ inForce, earlier }: SharedFiles, sets: LoadedSets | undefined): readonly RulesVersion[] {
    const changes = [
      ...earlier.map(({ value, untilOffset }) => ({ untilOffset, before: { files: this.#plan(value) } })),
      ...(sets?.earlier ?? []).map(({ value, untilOffset }) => ({ untilOffset, before: { sets: value } })),
    ];
    let version: RulesVersion = { files: this.#plan(inForce), sets: sets?.present };
    const versions = [version];
    for (const { before } of changes.sort((a, b) => b.untilOffset - a.untilOffset))
      versions.unshift((version = { ...version, ...before }));
    return versions;
  }

  #share(isStandIn: boolean): SharedFiles {
    const { log, config, instances, logger } = this.#options;
    const options = {
      log,
      logger,
      topic: topicName(config.stream.kafka.topic_prefix, 'rule-sets'),
      config: () => this.#own.source.config,
      isHeld: async (hash: string) => isHeldAmong('rollup', await instances(), hash),
      isAbandoned: abandonedAmong('rollup', instances, () => performance.now()),
    };
    return new SharedFiles(options, versionOf(this.#own), isStandIn);
  }

  #look(): Promise<void> {
    return this.#queue.run(async () => {
      const shared = this.#shared;
      try {
        await shared?.look(this.#stopping.signal);
      } finally {
        if (shared !== undefined && shared.inForce !== this.#applied && this.#apply(shared.inForce))
          this.#options.logger.info({}, 'applied the rule files of the log');
      }
    });
  }

  #apply(version: FilesVersion): boolean {
    const planned = this.#plan(version);
    this.#applied = version;
    return this.#options.running.reload(planned);
  }

  #plan(version: FilesVersion): PlannedRules {
    const { longWindowProblem } = version;
    const config = withFilesVersion(this.#own.source.config, version);
    const source = { ...this.#own.source, config, longWindowProblem, headStartMs: LOGGED_HEAD_START_MS };
    return { rules: readRules(config, NO_LOGGER, longWindowProblem), source };
  }

  #publishHash(): void {
    const { ownFiles } = this.#options.metrics.instruments(RULE_SET_METRICS);
    const hash = this.#shared?.ownHash;
    ownFiles.reset();
    if (hash !== undefined) ownFiles.set({ hash }, 1);
  }
}

function versionOf({ source }: PlannedRules): FilesVersion {
  return filesVersionOf(source.config, source.longWindowProblem);
}
