export {
  checkLeaseRequest,
  checkPurgeRequest,
  isExpiredFor,
  decideLease,
  parseLease,
  type LeaseOperation,
  type LeaseRequest,
} from './lease-decision.ts';
export {
  LeaseStoreError,
  type Lease,
  type LeaseClaim,
  type LeaseListener,
  type LeaseOutcome,
  type LeaseRefusal,
  type LeaseStore,
} from './lease.ts';
