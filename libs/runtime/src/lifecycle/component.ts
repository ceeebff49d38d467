/** A part of a process that is started and stopped: a service, a server, a connection. */
export interface Component {
  /** The name used in logs and errors. */
  readonly name: string;
  /**
   * Resolves once the component is running, and is called at most once. The signal aborts when a stop is requested or
   * the deadline passes, and the promise must then settle promptly.
   */
  start(signal: AbortSignal): Promise<void> | void;
  /**
   * Finishes in-flight work and releases all resources. It is called at most once, and only after `start` was called.
   * It must cope with a partial start, because `start` may have missed its deadline and still be running.
   */
  stop(): Promise<void> | void;
  /** Overrides the app's start deadline. */
  readonly startDeadlineMs?: number;
  /** Overrides the app's stop deadline. */
  readonly stopDeadlineMs?: number;
}
