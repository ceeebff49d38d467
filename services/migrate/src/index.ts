export { type Installation, migrateInstallation } from './run/installation.ts';
export { migrate } from './run/migrate.ts';
