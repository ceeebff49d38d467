import type { Logger } from '../telemetry/logger.ts';

/** Node's options that filter, redirect or trace warnings. Only its own printer follows them. */
const WARNING_OPTION = /--(disable|redirect|trace)[-_](warning|deprecation)/;

let printer = process.listeners('warning').find(({ name }) => name === 'onWarning');

/**
 * Logs Node's process warnings, which it would print as plain text between the log's lines. A later call replaces the
 * logger. If Node was started with an option about warnings, they are left to it.
 */
export function logProcessWarnings(logger: Logger): void {
  const options = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ');
  if (printer === undefined || WARNING_OPTION.test(options)) return;
  process.off('warning', printer);
  printer = ({ name, message, code }: NodeJS.ErrnoException) =>
    logger.warn({ warning: `${name}: ${message}`, code }, 'warning from Node.js');
  process.on('warning', printer);
}
