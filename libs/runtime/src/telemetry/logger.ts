/** The fields of a log line. Errors print on one line with their causes, and secrets print as `<secret>`. */
export type LogFields = Readonly<Record<string, unknown>>;

/** `error` needs action and `warn` may. `info` reports normal operation and `debug` explains it. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** All levels, most verbose first. */
export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const satisfies readonly LogLevel[];

export type LogFormat = 'logfmt' | 'json';

export const LOG_FORMATS = ['logfmt', 'json'] as const satisfies readonly LogFormat[];

/**
 * The message is a fixed sentence and values go in fields, so lines can be searched, counted and throttled by message.
 * The type is structural, so an adapter can declare the same four methods without importing it.
 */
export interface Logger {
  debug(fields: LogFields, message: string): void;
  info(fields: LogFields, message: string): void;
  warn(fields: LogFields, message: string): void;
  error(fields: LogFields, message: string): void;
}

/** The logger of a process, from which components get theirs. */
export interface RootLogger extends Logger {
  /** The minimum level. Setting it immediately affects all loggers in the process. */
  level: LogLevel;
  /** Returns a logger that adds these fields to every line, such as `{ component: 'ingest' }`. */
  child(fields: LogFields): RootLogger;
}

/** Logs nothing. */
export const NO_LOGGER: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};
