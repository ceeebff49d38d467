/**
 * Shrinks the pool from which Node takes small buffers in this thread. Node frees a pool only when all its buffers are
 * gone, and copies all of it to send one buffer to another thread. Tandem's memory budgets assume 8 KiB, not Node's 64.
 */
export function useSmallBufferPool(): void {
  Buffer.poolSize = 8192;
}
