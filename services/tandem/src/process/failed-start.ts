/** Time for the error to be printed. */
const PRINT_MS = 1000;

/** Ends a process whose start has failed, even if a half-built service has left a connection, timer or thread. */
export function exitSoon(): void {
  setTimeout(() => process.exit(), PRINT_MS).unref();
}
