/** How much longer than usual everything lasts: `TANDEM_CHAOS_ROUNDS`, by default 1. */
export function rounds(): number {
  return Math.max(1, Number(process.env['TANDEM_CHAOS_ROUNDS'] ?? 1));
}

/** The time after which a chaos test is given up. */
export const RUN_TIMEOUT_MS = 480_000 * rounds();
