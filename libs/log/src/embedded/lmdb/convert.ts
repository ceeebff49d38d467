import type { Logger } from '@tandem/runtime/telemetry';

import { LogError } from '../../log-error.ts';

export function convertLmdb(path: string, _logger: Logger): Promise<void> {
  return Promise.reject(new LogError('misconfigured', `cannot open the log in "${path}": it has format 1`));
}
