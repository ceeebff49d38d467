/**
 * Shrinks the pool from which Node takes small buffers in this thread. A buffer that is kept pins its whole pool, and
 * one that is sent to another thread is copied with it. The memory budgets count on 8 KiB, where Node would take 64.
 */
export function useSmallBufferPool(): void {
  Buffer.poolSize = 8192;
}
