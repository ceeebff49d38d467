export { openEmbeddedLeaseStore } from './embedded-lease-store.ts';
