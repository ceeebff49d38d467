export { combineGroups } from './combine-reports.ts';
export type { GroupReport } from './rules-report.ts';
