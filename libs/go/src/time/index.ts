export { formatGoDuration, parseGoDuration } from './duration.ts';
export { formatPrometheusDuration, parsePrometheusDuration } from './prometheus-duration.ts';
export { TimeZone } from './time-zone.ts';
