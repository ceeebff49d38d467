import { CommandExit } from '@tandem/admin/command-exit';
import type { Host } from '@tandem/admin/operation/operation';
import { Refused } from '@tandem/admin/refused';

import { AlertsClient } from '../../client/client.ts';
import type { ClientConfig } from '../../client/context.ts';
import { liveUrls, transportTo } from '../../client/remote-transport.ts';

/** Calls the alerts service at `console.alerts_url`, or else one that the log names. @throws {CommandExit} */
export async function withClient<T>(host: Host<ClientConfig>, work: (client: AlertsClient) => Promise<T>): Promise<T> {
  const ended = new AbortController();
  const context = { config: () => host.config(), version: host.version, stopping: ended.signal, now: Date.now };
  const findUrls = (): Promise<readonly string[]> =>
    host.withLog(({ log, config }) => liveUrls(log, config, Date.now()));
  try {
    return await work(new AlertsClient(transportTo(context, findUrls), context));
  } catch (error) {
    throw error instanceof Refused ? CommandExit.failed(error.message) : error;
  } finally {
    ended.abort();
  }
}
