export { MemoryLeaseServer, MemoryLeaseStore } from './memory-lease-store.ts';
