import { CommandExit } from '@tandem/admin/command-exit';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { FORMAT } from '@tandem/log';

import { migrateInstallation } from '../run/installation.ts';
import type { MIGRATE, MigrateHost } from './operations.ts';

export async function migrateLog({ waitMs }: Arguments<typeof MIGRATE>, host: MigrateHost): Promise<number> {
  const stopped = new AbortController();
  const stop = (): void => stopped.abort(CommandExit.failed('aborted: nothing is lost, and it can run again'));
  for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, stop);
  const { signal } = stopped;
  try {
    const state = await migrateInstallation(await host.toMigrate(), { waitMs, signal, report: console.log });
    if (state === 'absent') console.log('there is no log yet, and nothing to migrate');
    if (state === 'current') console.log(`the log has format ${FORMAT} already`);
    return 0;
  } catch (error) {
    throw signal.aborted ? signal.reason : error;
  } finally {
    for (const name of ['SIGINT', 'SIGTERM'] as const) process.off(name, stop);
  }
}
