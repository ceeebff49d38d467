import type { Actions, Views } from '@tandem/api';
import { ACTIONS_PATH, type Refusal, type ViewEvent, VIEWS_PATH } from '@tandem/api/common';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

import { queryText } from './address.ts';
import { connection } from './connection.ts';

/** Neither is set while the first result is on its way. */
export interface Loaded<Result> {
  readonly result?: Result;
  readonly error?: string;
}

/** Returns a view's result, and again whenever the server pushes a new one. A changed query keeps the old until then. */
export function useView<Name extends keyof Views>(
  name: Name,
  query: Views[Name]['query'],
): Loaded<Views[Name]['result']> {
  const view = name + queryText(query);
  const [event, setEvent] = useState<ViewEvent | undefined>(connection.latestOf(view));
  useLayoutEffect(() => connection.subscribe(view, setEvent), [view]);
  if (event === undefined) return {};
  return 'error' in event ? { error: event.error } : { result: event.result as Views[Name]['result'] };
}

/**
 * Reads a view once, for answers that are costly or too long for an address. Never rejects.
 */
export function ask<Name extends keyof Views>(
  name: Name,
  query: Views[Name]['query'],
): Promise<Loaded<Views[Name]['result']>> {
  return post(`${VIEWS_PATH}/${name}`, query);
}

/** Runs an action, and then refreshes the views on the page. Never rejects. */
export async function act<Name extends keyof Actions>(
  name: Name,
  body: Actions[Name]['body'],
): Promise<Loaded<Actions[Name]['result']>> {
  const outcome = await post<Actions[Name]['result']>(`${ACTIONS_PATH}/${name}`, body);
  connection.reopen();
  return outcome;
}

async function post<Result>(path: string, body: unknown): Promise<Loaded<Result>> {
  try {
    const url = new URL(path, location.origin + location.pathname);
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
    if (response.ok) return { result: (await response.json()) as Result };
    const isJson = response.headers.get('content-type')?.startsWith('application/json') === true;
    return { error: isJson ? ((await response.json()) as Refusal).error : await response.text() };
  } catch {
    return { error: 'Tandem cannot be reached.' };
  }
}

/** Whether the user may run actions. */
export function useMaySteer(): boolean {
  return useView('session', {}).result?.maySteer ?? false;
}

/** All clocks on a page tick together, so that it is laid out once a second. */
const clocks = new Set<() => void>();
setInterval(() => {
  for (const tick of clocks) tick();
}, 1000);

/** Returns the server's time (Unix ms), and renders again every second. */
export function useNow(): number {
  const [, setTick] = useState(0);
  useEffect(() => {
    const tick = (): void => setTick((count) => count + 1);
    clocks.add(tick);
    return () => void clocks.delete(tick);
  }, []);
  return connection.nowMs;
}

export function useIsConnectionLost(): boolean {
  const [isLost, setLost] = useState(false);
  useEffect(() => connection.watch(setLost), []);
  return isLost;
}
