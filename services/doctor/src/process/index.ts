// What a process takes at its start. The rest of this package is loaded when it is needed.
export { findingsInLog } from './findings-in-log.ts';
