import type { MigrationStep } from '../step/step.ts';
import { membersStep } from './alerts/members.ts';
import { clustersStep } from './dedup/clusters.ts';
import { operatorNamesStep } from './dedup/operator-names.ts';
import { settingsStep } from './dedup/settings.ts';
import { FORWARD_STEPS } from './forward/index.ts';
import { ROLLUP_STEPS } from './rollup/index.ts';

/** The steps that take formats 1 to 7 to format 8, in order. */
export const STEPS: readonly MigrationStep[] = [
  clustersStep,
  settingsStep,
  operatorNamesStep,
  ...FORWARD_STEPS,
  ...ROLLUP_STEPS,
  membersStep,
];
