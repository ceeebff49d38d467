import { type Outcome } from '@tandem/alertmanager';
import { TandemError } from '@tandem/runtime/errors';

/**
 * A value that was read, for those who cannot go on without it.
 *
 * @param what was to be done with it, for the message
 * @throws {TandemError} `TANDEM_ALERTS_CONFIG`
 */
export function usable<Value>(outcome: Outcome<Value>, what?: string): Value {
  if (outcome.ok) return outcome.value;
  throw new TandemError('TANDEM_ALERTS_CONFIG', what === undefined ? outcome.error : `${what}: ${outcome.error}`);
}
