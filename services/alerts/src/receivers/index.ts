export { createIntegrations, type Integrations, type IntegrationsOptions } from './create-integrations.ts';
export { type Environment } from './common/proxy-rule.ts';
export { unsupportedReceivers, type UnsupportedReceivers } from './unsupported.ts';
