export { brokenSetReport } from './broken-sets.ts';
export { combineGroups } from './combine-reports.ts';
export type { GroupReport, RuleReport } from './rules-report.ts';
