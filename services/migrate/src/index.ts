export { type Installation, migrateInstallation } from './run/installation.ts';
