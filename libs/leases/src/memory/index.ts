export { MemoryLeaseServer, MemoryLeaseStore, type MemoryLeaseOptions } from './memory-lease-store.ts';
