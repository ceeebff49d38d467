import { type Environment } from '../measure/environment.ts';
import { type MonthShape } from './month.ts';

/** How an instance started, and answered. */
export interface MeasuredStart {
  /** From the start of the process until it listens, ms. */
  readonly listeningMs: number;
  /** Until alerts, silences and what was sent are read, so that groups tick, ms. */
  readonly tickingMs: number;
  /** Until answers about decisions are complete, ms. */
  readonly completeMs: number;
  /** CPU of all that, seconds. */
  readonly cpuSeconds: number;
  /** The longest answer to `/-/healthy` meanwhile, ms. */
  readonly longestAnswerMs: number;
  /** Memory of its own (without pages of the log), the most there was, bytes. */
  readonly peakMemoryBytes: number;
  /** The index as it tells itself. */
  readonly index: { readonly decisions: number; readonly bytes: number; readonly days: number };
  /** Answers about decisions over HTTP. */
  readonly queries: readonly { readonly what: string; readonly medianMs: number; readonly longestMs: number }[];
}

/** Everything one run of the benchmark found: what `results/history.json` holds. */
export interface HistoryResult {
  readonly benchmark: 'history';
  readonly environment: Environment;
  readonly shape: MonthShape;
  readonly starts: readonly (MeasuredStart & { readonly decisions: number; readonly bytes: number })[];
}
