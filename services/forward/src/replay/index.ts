export { findReject, listRejects, type RejectFilter, type RejectSummary, rejectedRecord } from './rejects.ts';
export { replay, type ReplayProgress, type ReplayResult } from './replay.ts';
export { planReplay, type ReplayPlan, type ReplayRequest } from './replay-plan.ts';
export { type ResendContext } from './resender.ts';
export { type RetryOutcome, retryRejects } from './retry.ts';
export { OpenRejects } from './open-rejects.ts';
