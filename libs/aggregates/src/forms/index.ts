export { DATED_AFTER_MS, type Form, isRaw, LATE_MS, type Misfit, MISFITS } from './form.ts';
export { type Arrival, type FormChange, LOOKBACK_MS, NOTICE_MS, Schedule } from './schedule.ts';
export { type AggregateSettings, metricNameOf, type MetricScope, Version } from './version.ts';
