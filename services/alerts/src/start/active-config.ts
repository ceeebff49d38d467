import { filesMatching } from '@tandem/admin/glob';
import { type FilesVersion, type LastGood, unreadVersion } from '@tandem/admin/last-good';
import { buildRoutes, type MatcherMode, type Route } from '@tandem/alertmanager';
import { routeSpec } from '@tandem/alertmanager/config';
import { formatPrometheusDuration } from '@tandem/go/time';
import { describeError, TandemError } from '@tandem/runtime/errors';
import { type SecretFiles, secretFilesIn } from '@tandem/runtime/secret-files';
import type { ReloadAnswer } from '@tandem/runtime/server';
import type { Logger, Metrics } from '@tandem/runtime/telemetry';

import type { AlertsConfig } from '../dispatch/routing.ts';
import { CONFIGURATION_METRICS } from '../metrics/instance.ts';
import type { OwnLog } from '../receivers/common/receiver-type.ts';
import { createIntegrations, type Integrations } from '../receivers/create-integrations.ts';
import type { AlertsService } from '../service/options.ts';
import { type AlertsConfigFile, readAlertsConfigFile } from '../setup/alerts-file.ts';

interface AlertsConfigurationOptions {
  readonly file: string;
  /** Its keys are the path of alertmanager.yml. */
  readonly lastGood?: LastGood<string> | undefined;
  readonly matcherMode: MatcherMode;
  readonly externalUrl: string;
  readonly version: string;
  readonly ownLog?: OwnLog;
  readonly retentionMs: number;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Called with the integrations of each configuration that becomes active. */
  readonly onIntegrations: (byReceiver: Integrations['byReceiver']) => void;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

interface OpenedVersion {
  readonly version: FilesVersion<string>;
  readonly file: AlertsConfigFile;
  readonly integrations: Integrations;
}

/**
 * Holds the active alertmanager.yml and its integrations. Reloads run in sequence, and a failed one changes nothing.
 */
export class ActiveAlertsConfig {
  readonly #options: AlertsConfigurationOptions;
  readonly #metrics;
  #integrations: Integrations;
  #templatePatterns: readonly string[] = [];
  #secretFiles: readonly SecretFiles[] = [];
  #reloadQueue: Promise<unknown> = Promise.resolve();
  readonly #closing = new Set<Promise<void>>();
  readonly initial: AlertsConfig;

  /** @throws {TandemError} if the configuration is invalid, and no good version is known */
  constructor(options: AlertsConfigurationOptions) {
    this.#options = options;
    this.#metrics = options.metrics.instruments(CONFIGURATION_METRICS);
    try {
      const { lastGood, file, logger } = options;
      const opened = lastGood?.load(file, (version) => this.#open(version)) ?? this.#open(unreadVersion(file));
      this.#integrations = opened.integrations;
      this.initial = this.#activate(opened.file);
      if (lastGood?.refusal === undefined) lastGood?.accept(opened.version, logger);
      else this.#metrics.lastReloadSuccessful.set(0);
    } catch (cause) {
      throw new TandemError('TANDEM_ALERTS_CONFIG', 'error loading configuration file', { cause });
    }
  }

  /** Lists the files that a reload reads. */
  files(): readonly string[] {
    return [this.#options.file, ...filesMatching(this.#templatePatterns)];
  }

  templatePatterns(): readonly string[] {
    return this.#templatePatterns;
  }

  secretFiles(): readonly SecretFiles[] {
    return this.#secretFiles;
  }

  /** Reloads the file and applies it to the service. Never rejects. */
  reload(service: Pick<AlertsService, 'reload'>): Promise<ReloadAnswer> {
    const next = this.#reloadQueue.then(() => this.#reload(service));
    this.#reloadQueue = next;
    return next;
  }

  /** Closes the integrations of the current and all earlier configurations. */
  async close(): Promise<void> {
    await Promise.all([...this.#closing, this.#integrations.close()]);
  }

  #reload(service: Pick<AlertsService, 'reload'>): ReloadAnswer {
    const { file, logger, lastGood } = this.#options;
    logger.info({ file }, 'Loading configuration file');
    try {
      const opened = this.#open(unreadVersion(file));
      const previous = this.#integrations;
      this.#integrations = opened.integrations;
      service.reload(this.#activate(opened.file));
      lastGood?.accept(opened.version, logger);
      this.#retire(previous);
      logger.info({ file }, 'Completed loading of configuration file');
      return { ok: true, applied: [file], restart: [] };
    } catch (error) {
      this.#metrics.lastReloadSuccessful.set(0);
      const problem = describeError(error);
      logger.error({ file, err: problem }, 'Loading configuration file failed');
      return { ok: false, problem };
    }
  }

  /** Lets in-flight notifications finish in the background. */
  #retire(integrations: Integrations): void {
    const closing: Promise<void> = integrations.close().finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
  }

  #open(version: FilesVersion<string>): OpenedVersion {
    const file = readAlertsConfigFile(version.keys, this.#options.matcherMode, version.seen);
    return { version, file, integrations: this.#createIntegrations(file) };
  }

  #createIntegrations({ config, templates }: AlertsConfigFile): Integrations {
    const { externalUrl, version, logger } = this.#options;
    return createIntegrations(config, {
      externalUrl,
      version,
      templates,
      logger,
      ownLog: this.#options.ownLog,
      environment: process.env,
    });
  }

  #activate({ config, hash, warnings }: AlertsConfigFile): AlertsConfig {
    const { logger, now, retentionMs } = this.#options;
    const routeWarnings = intervalWarnings(buildRoutes(routeSpec(config.route)), retentionMs);
    for (const warning of [...warnings, ...routeWarnings]) logger.warn({ warning }, 'configuration');
    this.#options.onIntegrations(this.#integrations.byReceiver);
    this.#templatePatterns = config.templates;
    this.#secretFiles = secretFilesIn(config.receivers);
    this.#metrics.hash.set(hash);
    this.#metrics.lastReloadSuccessful.set(1);
    this.#metrics.lastReloadSuccess.set(now() / 1000);
    const { byReceiver: integrations, renderRouteLabels } = this.#integrations;
    return { config, hash: String(hash), integrations, renderRouteLabels };
  }
}

/** Returns warnings about route intervals that are valid but probably unintended. */
export function intervalWarnings(route: Route, retentionMs: number): readonly string[] {
  const { groupIntervalMs, repeatIntervalMs } = route.options;
  const repeat = `repeat_interval ${formatPrometheusDuration(repeatIntervalMs)} of route ${route.id}`;
  const warnings: string[] = [];
  if (repeatIntervalMs > retentionMs) {
    warnings.push(`${repeat} is longer than --data.retention: notifications will repeat when the retention expires`);
  }
  if (repeatIntervalMs < groupIntervalMs) {
    warnings.push(`${repeat} is shorter than its group_interval: notifications will repeat only every group_interval`);
  }
  return [...warnings, ...route.routes.flatMap((child) => intervalWarnings(child, retentionMs))];
}
