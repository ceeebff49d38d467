import { filePath, section } from '@tandem/runtime/config';
import { z } from 'zod';

/** Keys of `alerts` in the configuration: what Alertmanager's flags have no words for. */
export const alertsSection = section({
  config_file: filePath()
    .optional()
    .describe(
      'alertmanager.yml: with it, up takes alerts and notifies of them. tandem alerts reads it where it has no --config.file.',
    ),
  drop_labels: z
    .array(z.string().min(1))
    .default([])
    .describe(
      'Labels that are left out of every alert as it comes in, such as the replica label of a Prometheus pair that does not drop it itself: alerts that differ in them alone are one. In up dedup.replica_label is always among them, and the replica_label of a tenant in dedup.overrides for alerts that have its cluster label.',
    ),
  mode: z
    .enum(['all', 'owners'])
    .default('all')
    .describe(
      'Who notifies of a group: all, each instance after its wait unless one before it has; owners, the one instance that owns the group, so that instances share the work.',
    ),
});
