import { type Environment } from '../measure/environment.ts';
import { type MonthShape } from './month.ts';

/** The first three times are counted from the start of the process. */
export interface MeasuredStart {
  readonly listeningMs: number;
  /** Alerts, silences and sent notifications have been read, and groups tick. */
  readonly tickingMs: number;
  /** Queries for decisions return complete results. */
  readonly completeMs: number;
  readonly cpuSeconds: number;
  /** The slowest response from `/-/healthy` during startup. */
  readonly longestAnswerMs: number;
  /** Anonymous memory, which excludes the log's pages. */
  readonly peakMemoryBytes: number;
  /** The index as reported by its own metrics. */
  readonly index: { readonly decisions: number; readonly bytes: number; readonly days: number };
  readonly queries: readonly { readonly what: string; readonly medianMs: number; readonly longestMs: number }[];
}

/** The contents of `results/history.json`. */
export interface HistoryResult {
  readonly benchmark: 'history';
  readonly environment: Environment;
  readonly shape: MonthShape;
  readonly starts: readonly (MeasuredStart & { readonly decisions: number; readonly bytes: number })[];
}
