import type { MigrationStep } from '../../step/step.ts';
import { checkpointsStep } from './checkpoints.ts';
import { partialsStep } from './partials.ts';
import { ruleSetsStep } from './rule-sets.ts';
import { windowIndexStep } from './window-index.ts';

/** The snapshots of alerts, the coverages and the progress of both stages are in today's form in all formats. */
export const ROLLUP_STEPS: readonly MigrationStep[] = [checkpointsStep, partialsStep, windowIndexStep, ruleSetsStep];
