import { ALL_VALUES } from '../aggregate/value-lists.ts';
import { type AggregationWindow, type OutputName } from './stream-aggregation.ts';
import { eachSample, growth, growthPerSecond, isThere, type WindowProgram } from './window-programs.ts';

/** Expresses an output as a per-series program and an aggregation operator. */
export interface OutputPlan {
  /** Combines the results of a group's series. */
  readonly operator: string;
  readonly program: (window: AggregationWindow) => WindowProgram;
  /** Whether the output adds to its previous value. */
  readonly addsUp: boolean;
}

function of(operator: string, program: OutputPlan['program'], addsUp = false): OutputPlan {
  return { operator, program, addsUp };
}

const increasing =
  (fromZero: boolean, untilStale = false): OutputPlan['program'] =>
  (window) =>
    growth(window, { fromZero, untilStale });
const untilStale: OutputPlan['program'] = (window) => eachSample(window, { untilStale: true });

/** The outputs by name. Sample-based outputs weigh every sample equally, regardless of its series. */
export const OUTPUTS: Readonly<Record<OutputName, OutputPlan>> = {
  avg: of('avg', eachSample),
  count_samples: of('count', eachSample),
  count_series: of('count', isThere),
  histogram_bucket: of(ALL_VALUES, eachSample, true),
  increase: of('sum', increasing(true)),
  increase_prometheus: of('sum', increasing(false)),
  last: of('last', eachSample),
  max: of('max', eachSample),
  min: of('min', eachSample),
  quantiles: of(ALL_VALUES, eachSample),
  rate_avg: of('avg', growthPerSecond),
  rate_sum: of('sum', growthPerSecond),
  stddev: of('stddev', eachSample),
  stdvar: of('stdvar', eachSample),
  sum_samples: of('sum', untilStale),
  sum_samples_total: of('sum', untilStale, true),
  total: of('sum', increasing(true, true), true),
  total_prometheus: of('sum', increasing(false, true), true),
  unique_samples: of(ALL_VALUES, eachSample),
};
