export { createFederation, type Federation, type FederationOptions } from './federation.ts';
