import { gauge } from '@tandem/runtime/telemetry';

export const RULE_SET_METRICS = {
  brokenSets: gauge({
    name: 'tandem_rollup_rule_set_broken',
    help: 'Is 1 for each tenant’s rule file and PrometheusRule resource that is invalid or cannot be read. Its last good version keeps running.',
    labels: ['rule_set'],
  }),
  ownFiles: gauge({
    name: 'tandem_rollup_rule_files_info',
    help: 'A hash of the rule files that the instance has read, without their paths. All instances run the files of one of them.',
    labels: ['hash'],
  }),
};
