export { MemoryLog } from './memory-log.ts';
export { MemoryLogStorage } from './memory-log-storage.ts';
