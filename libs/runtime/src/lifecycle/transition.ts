export const APP_STATES = ['initialised', 'starting', 'running', 'draining', 'stopped', 'failed'] as const;

export type AppState = (typeof APP_STATES)[number];

/**
 * `start` and `stop` are requests. `started` means that all components are running, `fault` that one has failed, and
 * `drained` that all started components have stopped.
 */
export const APP_EVENTS = ['start', 'started', 'stop', 'fault', 'drained'] as const;

export type AppEvent = (typeof APP_EVENTS)[number];

/** The next state, `ignored` for a no-op, or `refused` for a misuse. */
export type Transition = AppState | 'ignored' | 'refused';

/** The transition table from SPEC.md. A fault leads through `draining` to `failed` if anything has been started. */
const TABLE: Readonly<Record<AppState, Readonly<Record<AppEvent, Transition>>>> = {
  initialised: { start: 'starting', started: 'refused', stop: 'stopped', fault: 'failed', drained: 'refused' },
  starting: { start: 'ignored', started: 'running', stop: 'draining', fault: 'draining', drained: 'refused' },
  running: { start: 'ignored', started: 'refused', stop: 'draining', fault: 'draining', drained: 'refused' },
  draining: { start: 'refused', started: 'ignored', stop: 'ignored', fault: 'ignored', drained: 'stopped' },
  stopped: { start: 'refused', started: 'refused', stop: 'ignored', fault: 'ignored', drained: 'refused' },
  failed: { start: 'refused', started: 'refused', stop: 'ignored', fault: 'ignored', drained: 'refused' },
};

/** Looks up a transition. `faulted` says whether any fault has occurred so far. */
export function transition(state: AppState, event: AppEvent, faulted = false): Transition {
  const next = TABLE[state][event];
  return event === 'drained' && next === 'stopped' && faulted ? 'failed' : next;
}
