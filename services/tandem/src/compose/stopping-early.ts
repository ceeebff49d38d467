import { type Component } from '@tandem/runtime/lifecycle';

import { defined } from './defined.ts';

/** A component whose stop takes place beside those of the components that were started after it. */
export interface EarlyStop {
  readonly component: Component;
  /** To be started last, and so stopped first: with its stop that of the component begins, and is waited for in its place. */
  readonly last: Component;
}

/** Lets a component stop beside others, where each may take most of the time a stop has. */
export function stoppingEarly(component: Component): EarlyStop {
  const { name, startDeadlineMs, stopDeadlineMs } = component;
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => (stopped ??= Promise.resolve().then(() => component.stop()));
  return {
    component: {
      name,
      start: (signal) => component.start(signal),
      stop,
      ...defined({ startDeadlineMs, stopDeadlineMs }),
    },
    last: {
      name: `${name}, told to stop`,
      start: () => undefined,
      // Whoever waits for it hears of a failure.
      stop: () => void stop().catch(() => undefined),
    },
  };
}
