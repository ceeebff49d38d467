/** Returns the factor by which `TANDEM_CHAOS_ROUNDS` lengthens the scenarios. */
export function rounds(): number {
  return Math.max(1, Number(process.env['TANDEM_CHAOS_ROUNDS'] ?? 1));
}

export const RUN_TIMEOUT_MS = 480_000 * rounds();
