import { get } from 'node:http';
import { text } from 'node:stream/consumers';

import { delay } from '../until.ts';

const LIST_INTERVAL_MS = 2000;
/** Docker checks this often while a container starts. */
const START_INTERVAL_MS = 5000;

interface Inspected {
  readonly Config: { readonly Healthcheck?: { readonly Test?: readonly string[]; readonly Interval?: number } };
}

/**
 * Podman runs a health check and keeps its result, but leaves the timer to systemd. This is that timer, so that
 * Compose can wait for `service_healthy`. It never ends.
 */
export async function runHealthChecks(socketPath: string): Promise<never> {
  const watched = new Set<string>();
  for (;;) {
    for (const { Id } of (await ask<{ Id: string }[]>(socketPath, '/containers/json')) ?? []) {
      if (watched.has(Id)) continue;
      watched.add(Id);
      void checkWhileRunning(socketPath, Id).then((isToCheckAgain) => isToCheckAgain && watched.delete(Id));
    }
    await delay(LIST_INTERVAL_MS);
  }
}

/** Resolves when the container has stopped, or with `false` if it has no check. */
async function checkWhileRunning(socketPath: string, id: string): Promise<boolean> {
  const inspected = await ask<Inspected>(socketPath, `/containers/${id}/json`);
  if (inspected === undefined) return true;
  const { Test: [kind = 'NONE'] = [], Interval: intervalNs = 30e9 } = inspected.Config.Healthcheck ?? {};
  if (kind === 'NONE') return false;
  for (;;) {
    const result = await ask<{ Status: string }>(socketPath, `/v4.0.0/libpod/containers/${id}/healthcheck`);
    if (result === undefined) return true;
    await delay(Math.min(intervalNs / 1e6, result.Status === 'healthy' ? Infinity : START_INTERVAL_MS));
  }
}

/** Resolves with `undefined` if the engine refuses, as it does for a container that has stopped. */
function ask<T>(socketPath: string, path: string): Promise<T | undefined> {
  return new Promise<T | undefined>((resolve, reject) => {
    get({ socketPath, path, agent: false }, (response) => {
      resolve(text(response).then((body) => (response.statusCode === 200 ? (JSON.parse(body) as T) : undefined)));
    }).once('error', reject);
  }).catch(() => undefined);
}
