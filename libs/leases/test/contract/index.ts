export { describeLeaseContract } from './lease-contract.ts';
export { type LeaseHarness } from './harness.ts';
