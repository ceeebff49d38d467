import type { MigrationStep } from '../../step/step.ts';
import { schedulesStep } from './schedules.ts';
import { snapshotsStep } from './snapshots.ts';
import { progressStep, registryStep } from './stores.ts';

/** They read the registry in today's form, and rollup's checkpoint in its old one, so they precede rollup's steps. */
export const FORWARD_STEPS: readonly MigrationStep[] = [registryStep, progressStep, snapshotsStep, schedulesStep];
