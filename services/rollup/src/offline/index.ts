export { readWaits, type RuleWait } from './read-waits.ts';
export { ONLY_ONCE_MS, RuleRunner, type Tick } from './rule-runner.ts';
export { CLOCK_SKEW_MS, readBody } from '../records/read-body.ts';
export { readerInto } from '../records/stage-reader.ts';
