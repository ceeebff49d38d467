import { LastGood } from '@tandem/admin/last-good';
import { endOffsets } from '@tandem/admin/read-topic';
import { topicName } from '@tandem/log';
import { hasRollups } from '@tandem/rollup/setup';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import type { ConfigFile } from '../../setup/config/config-file.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { isLogMissing } from '../../setup/log/existing-log.ts';
import { withOwnConnection } from '../../setup/log/window-topics.ts';
import type { LoadedFiles } from '../refused-files.ts';
import type { PlannedVersion, RuleKeys } from './plan-rules.ts';

/** Decides at a start which version of their files rules and alerts run with, and which of them cannot run at all. */
export class JobFiles {
  readonly config: ConfigFile;
  readonly rules: LastGood<RuleKeys>;
  readonly alerts: LastGood<string>;
  initialRules: PlannedVersion | undefined;
  /** The errors of the services that have no usable version. */
  readonly #stopped = new Map<string, unknown>();

  constructor(config: ConfigFile) {
    const {
      config: { storage },
      file,
    } = config.loaded;
    this.config = config;
    this.rules = new LastGood('rules', storage.path, file);
    this.alerts = new LastGood('alerts', storage.path, file);
  }

  get all(): readonly LoadedFiles[] {
    return [this.config.lastGood, this.rules, this.alerts];
  }

  /**
   * Reads the files before anything is opened, and returns the services that can run.
   *
   * @throws {CommandExit} 2 if a file is invalid at the first start
   */
  async load<Name extends string>(services: readonly Name[], logger: Logger): Promise<readonly Name[]> {
    await this.#read(services, logger);
    const usable = services.filter((name) => !this.#stopped.has(name));
    const [error] = this.#stopped.values();
    if (this.#stopped.size > 0 && !(await hasRunBefore(this.config.loaded.config))) throw error;
    return usable;
  }

  /** Returns whether a service that was left out could run now. @throws {CommandExit} 2 if all of them still cannot */
  async canResume(): Promise<boolean> {
    if (this.#stopped.size === 0) return false;
    const again = new JobFiles(this.config);
    await again.#read([...this.#stopped.keys()], NO_LOGGER);
    const [error] = again.#stopped.values();
    if (again.#stopped.size === this.#stopped.size) throw error;
    return true;
  }

  async #read(services: readonly string[], logger: Logger): Promise<void> {
    const { config } = this.config.loaded;
    const { config_file: routes } = config.alerts;
    if (services.includes('alerts') && routes !== undefined) {
      const { validateAlertsConfig } = await import('@tandem/alerts/setup');
      try {
        this.alerts.load(routes, ({ keys, seen }) => validateAlertsConfig({ alerts: { config_file: keys } }, seen));
      } catch (error) {
        this.#stopped.set('alerts', error);
      }
    }
    if (services.includes('rollup') && hasRollups(config)) {
      const { planNewRules, planRules, ruleKeysOf } = await import('./plan-rules.ts');
      try {
        this.initialRules = this.rules.load(
          ruleKeysOf(config),
          (version) => planNewRules(config, logger, version),
          (copy) => planRules(config, logger, copy),
        );
      } catch (error) {
        this.#stopped.set('rollup', error);
      }
    }
  }
}

/** While Kafka is away no samples could flow anyway, so the start may as well fail and be tried again. */
async function hasRunBefore(config: TandemConfig): Promise<boolean> {
  if (config.stream.driver === 'embedded') return !isLogMissing(config);
  const samples = topicName(config.stream.kafka.topic_prefix, 'samples');
  const ends = await withOwnConnection(config, (log) => endOffsets(log, samples)).catch(() => []);
  return ends.some((end) => end > 0);
}
