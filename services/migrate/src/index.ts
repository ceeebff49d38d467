export { STEPS } from './format-8/steps.ts';
export type { MigrationConfig } from './step/step.ts';
