import { CommandExit } from '@tandem/admin/command-exit';
import { validateAlertsConfig } from '@tandem/alerts/setup';
import type { Finding } from '@tandem/api/common';
import { readRules, requireDestination } from '@tandem/rule-sources';
import { describeError } from '@tandem/runtime/errors';

import type { Inspected } from '../installation.ts';
import type { Outcome } from './check.ts';

const CONFIG_REMEDY = 'Correct it. "tandem help configuration" lists the keys.';
const ACCESS_REMEDY = 'Correct web.config_file, the roles or ingest.credentials.';

/** Checks what `tandem check config` does, but goes on after a problem. */
export async function checkConfiguration({ loaded, problems }: Inspected): Promise<Outcome> {
  const findings = problems.map((problem): Finding => ({ health: 'failing', problem, remedy: CONFIG_REMEDY }));
  if (loaded === undefined) return { summary: 'invalid', findings };
  const { installation, file, warnings } = loaded;
  const { config } = installation;
  findings.push(...warnings.map((problem): Finding => ({ health: 'warning', problem, remedy: CONFIG_REMEDY })));
  const ruleRemedy = 'Correct the rules. "tandem check rules" and "check stream-aggregation" explain each one.';
  const warn = ({ reason, remedy }: Readonly<Record<string, unknown>>, message: string): void => {
    findings.push({
      health: 'warning',
      problem: `${message}: ${String(reason)}`,
      remedy: typeof remedy === 'string' ? remedy : ruleRemedy,
    });
  };
  const alertsRemedy = 'Correct the file, and test it with "tandem check alerts".';
  const checkAlerts = (): void => {
    for (const problem of validateAlertsConfig(config))
      findings.push({ health: 'warning', problem, remedy: alertsRemedy });
  };
  const checkAccess = async (): Promise<void> => {
    for (const problem of await installation.accessWarnings()) {
      findings.push({ health: 'warning', problem, remedy: ACCESS_REMEDY });
    }
  };
  const steps: readonly (readonly [read: () => unknown, remedy: string])[] = [
    [() => requireDestination(config, readRules(config, { warn })), ruleRemedy],
    [checkAlerts, alertsRemedy],
    [checkAccess, ACCESS_REMEDY],
  ];
  for (const [read, remedy] of steps) {
    try {
      await read();
    } catch (error) {
      const problem = error instanceof CommandExit ? error.message : describeError(error);
      findings.push({ health: 'failing', problem, remedy });
    }
  }
  const { rollup, alerts, web } = config;
  const files = [...rollup.rule_files, ...rollup.stream_aggregation_files, alerts.config_file, web.config_file];
  return {
    summary: [file ?? 'no tandem.yaml here, so only defaults, flags and environment', ...files]
      .filter(Boolean)
      .join(', '),
    findings,
  };
}
