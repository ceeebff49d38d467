import { type Component } from '@tandem/runtime/lifecycle';

/** What fails open, and the gate it does not wait for. */
export interface FailOpenStart {
  /** Lets nothing past while the log is away. */
  readonly gate: Component;
  /** What does its work without the log, too, in the order of starting. */
  readonly failOpen: readonly Component[];
  /** Whether the gate creates the topics: they are not there before it then, and such a log is never away. */
  readonly createTopics: boolean;
}

/** Starts what fails open before the gate, so that a process that is started while the log is away does what it can. */
export function besideGate({ gate, failOpen, createTopics }: FailOpenStart): readonly Component[] {
  return createTopics ? [gate, ...failOpen] : [...failOpen, gate];
}
