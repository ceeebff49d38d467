export {
  type AlertsConfigFile,
  checkAlertsFile,
  configHashMetric,
  isUsable,
  MATCHER_MODES,
  readAlertsConfigFile,
  validateAlertsConfig,
} from './alerts-file.ts';
