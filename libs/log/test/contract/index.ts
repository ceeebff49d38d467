export { describeLogContract } from './log-contract.ts';
export { type DurabilityHook, type DurabilityProof, type LogCapability, type LogHarness } from './harness.ts';
