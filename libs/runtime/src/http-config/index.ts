export { httpConfigOf } from './http-config-of.ts';
export { httpKeys, httpRules } from './http-keys.ts';
