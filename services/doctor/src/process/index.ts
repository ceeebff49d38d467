// What a process takes at its start. The rest of this package is loaded when it is needed.
export { REPORTED } from '../reported-metrics.ts';
export { findingsInLog } from './findings-in-log.ts';
