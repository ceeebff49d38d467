import type { RepartitionedLog } from '@tandem/log';
import type { Route } from '@tandem/runtime/server';

import type { TandemConfig } from '../setup/config/schema.ts';
import { InstanceReader } from '../setup/status/instance-reader.ts';
import { InstancesTopic } from '../setup/status/instances-topic.ts';
import type { Instances } from '../setup/status/instances.ts';
import type { OwnReports } from '../setup/status/reporter.ts';

/** What the operations that keep following an installation need. The console and `tandem top` each have one. */
export interface OperationContext {
  readonly log: RepartitionedLog;
  /** Returns the configuration in force. */
  readonly config: () => TandemConfig;
  /** The routes of the services in this process. Under `tandem console` there are none. */
  readonly localRoutes: readonly Route[];
  /** A command such as `tandem top` does not report. */
  readonly ownReports?: OwnReports;
  readonly version: string;
  /** Aborts when the process stops. */
  readonly stopping: AbortSignal;
  /** Unix ms. */
  readonly now: () => number;
}

/** Creates a reader at its first use, and shares it among all pages of a process. */
export function oncePerProcess<Reader>(
  create: (context: OperationContext) => Reader,
): (context: OperationContext) => Reader {
  const readers = new WeakMap<AbortSignal, Reader>();
  return (context) => {
    const reader = readers.get(context.stopping) ?? create(context);
    readers.set(context.stopping, reader);
    return reader;
  };
}

const instanceReaderOf = oncePerProcess(
  ({ config, log, ownReports, stopping, now }) =>
    new InstanceReader({ topic: new InstancesTopic(config(), log), own: ownReports, signal: stopping, now }),
);

/** Returns the reports of all processes from memory. */
export function currentInstances(context: OperationContext): Promise<Instances> {
  return instanceReaderOf(context).current();
}

/** Returns the reports in the log, without taking one of this process, which may still be starting. */
export function loggedInstances(context: OperationContext): Promise<Instances> {
  return instanceReaderOf(context).logged();
}
