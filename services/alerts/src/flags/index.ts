export { ALERT_FLAGS, type AlertsCommandLine } from './alert-flags.ts';
export { formatFlagHelp } from './flag-help.ts';
export { parseFlags } from './parse-flags.ts';
export { type Flag, type FlagTable } from './flag.ts';
export { DEFAULT_ALERTS_SETTINGS } from './defaults.ts';
