import { MessageChannel, type MessagePort } from 'node:worker_threads';

let closedPort: MessagePort | undefined;

/**
 * Frees buffers at once, which leaves all views of them empty. V8 collects its whole heap whenever dead buffers add up
 * to 64 MiB, so passing on much data would otherwise cost more the larger the heap is.
 */
export function freeBuffers(buffers: readonly ArrayBufferLike[]): void {
  if (buffers.length === 0) return;
  if (closedPort === undefined) {
    closedPort = new MessageChannel().port1;
    closedPort.close();
  }
  closedPort.postMessage(undefined, buffers as ArrayBuffer[]);
}
