import type { RuleGroup } from '@tandem/rules/planning';

/** The keys of `rollup.alerting` that decide whether alerting rules run. */
export interface AlertingKeys {
  readonly enabled?: boolean | undefined;
  readonly own_service?: boolean | undefined;
  readonly alertmanagers: { readonly length: number };
}

/** The part of `tandem.yaml` that says where the alerts of rules go. */
export interface AlertingConfig {
  readonly rollup: { readonly alerting: AlertingKeys };
  readonly alerts: { readonly config_file?: string | undefined };
}

/** What a group has both before and after it is planned. */
interface Group extends Pick<RuleGroup, 'file' | 'name' | 'passedOver'> {
  readonly rules: readonly { readonly alerting?: unknown }[];
}

const NO_DESTINATION = [
  'its alerting rules would page nobody. Add this to tandem.yaml:',
  '  alerts: { config_file: alertmanager.yml }  # Tandem notifies',
  'or one of these under rollup, beside its rule_files:',
  "  alerting: { alertmanagers: [{ static_configs: [{ targets: ['alertmanager:9093'] }] }] }",
  '  alerting: { own_service: true }  # a separate "tandem alerts" on the same log notifies',
  '  alerting: { enabled: false }  # only the recording rules run',
].join('\n');

function hasDestination({ rollup: { alerting }, alerts }: AlertingConfig): boolean {
  return alerting.alertmanagers.length > 0 || (alerting.own_service ?? alerts.config_file !== undefined);
}

/** Returns whether alerting rules run. Without `rollup.alerting.enabled`, they do if their alerts have a destination. */
export function isAlerting(config: AlertingConfig): boolean {
  return config.rollup.alerting.enabled ?? hasDestination(config);
}

/** Returns the first group with an alerting rule whose alerts would go nowhere, and the lines that would mend that. */
export function destinationProblem(
  config: AlertingConfig,
  groups: readonly Group[],
): { readonly file: string; readonly message: string } | undefined {
  if (config.rollup.alerting.enabled === false || hasDestination(config)) return undefined;
  const group = groups.find(hasAlertingRules);
  return group && { file: group.file, message: `group "${group.name}": ${NO_DESTINATION}` };
}

function hasAlertingRules({ rules, passedOver = 0 }: Group): boolean {
  return passedOver > 0 || rules.some(({ alerting }) => alerting !== undefined);
}
