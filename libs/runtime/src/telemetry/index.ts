export { createLogger, formatLogfmt } from './create-logger.ts';
export {
  LOG_FORMATS,
  LOG_LEVELS,
  NO_LOGGER,
  type LogFields,
  type LogFormat,
  type Logger,
  type LogLevel,
  type RootLogger,
} from './logger.ts';
export {
  counter,
  gauge,
  histogram,
  internalGauge,
  type CounterDefinition,
  type GaugeDefinition,
  type HistogramDefinition,
  type MetricDefinition,
  type MetricDefinitions,
} from './metric-definition.ts';
export { joinValues, type MetricValues } from './metric-values.ts';
export { BUILD_METRICS, createMetrics, type Instruments, type SeriesValue, type Metrics } from './metrics.ts';
export { throttleLogger } from './throttled-logger.ts';
export { Note } from './note.ts';
