import type { Component } from './app.ts';

/** Returns a component that has nothing to start. */
export function onStop(name: string, stop: Component['stop']): Component {
  return { name, start: () => undefined, stop };
}
