export { freeBuffers } from './free-buffers.ts';
export { useSmallBufferPool } from './small-pool.ts';
