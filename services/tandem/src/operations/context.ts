import { type AdminContext, oncePerProcess } from '@tandem/admin/context';
import { InstanceReader, type OwnReports } from '@tandem/admin/status/instance-reader';
import type { Instances } from '@tandem/admin/status/instances';

import type { TandemConfig } from '../setup/config/schema.ts';
import { instancesTopicOf } from '../setup/log/drivers.ts';

export interface OperationContext extends Omit<AdminContext<TandemConfig>, 'instances'> {
  /** A command such as `tandem top` does not report. */
  readonly ownReports?: OwnReports;
}

/** Makes the context that the services' pages take. */
export function adminContext(context: OperationContext): AdminContext<TandemConfig> {
  return { ...context, instances: () => currentInstances(context) };
}

const instanceReaderOf = oncePerProcess(
  ({ config, log, ownReports, stopping, now }: OperationContext) =>
    new InstanceReader({ topic: instancesTopicOf(config(), log), own: ownReports, signal: stopping, now }),
);

/** Returns the reports of all processes from memory. */
export function currentInstances(context: OperationContext): Promise<Instances> {
  return instanceReaderOf(context).current();
}

/** Returns the reports in the log, without taking one of this process, which may still be starting. */
export function loggedInstances(context: OperationContext): Promise<Instances> {
  return instanceReaderOf(context).logged();
}
