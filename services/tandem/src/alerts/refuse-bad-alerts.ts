import { describeError } from '@tandem/runtime/errors';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { createIntegrations } from '@tandem/alerts/receivers';

import { CommandExit } from '../config/command-exit.ts';
import type { TandemConfig } from '../config/schema.ts';
import { readAlertsConfigFile } from './alerts-config-file.ts';

/**
 * Reads the alertmanager.yml that a configuration names, if it names one: it is a part of it.
 *
 * @throws {CommandExit} 2, with all that is wrong with it
 */
export function refuseBadAlerts({ alerts }: Pick<TandemConfig, 'alerts'>): void {
  if (alerts.config_file === undefined) return;
  try {
    const { config } = readAlertsConfigFile(alerts.config_file, 'default');
    // This opens the receivers' certificates. Nothing connects before something is sent.
    void createIntegrations(config, { externalUrl: '', version: '', environment: process.env }).close();
  } catch (error) {
    throw new CommandExit(EXIT_CODES.usage, `alerts.config_file: ${describeError(error)}`);
  }
}
