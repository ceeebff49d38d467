import { type ConfigOf, filePath, section } from '@tandem/runtime/config';
import { z } from 'zod';

/** Holds the alerting settings that have no equivalent Alertmanager flag. */
export const alertsSection = section({
  config_file: filePath()
    .optional()
    .describe(
      'Path to alertmanager.yml. If set, `tandem up` also receives alerts and sends notifications. `tandem alerts` uses it unless --config.file is given.',
    ),
  cors_origin: z
    .string()
    .optional()
    .describe(
      'Anchored regular expression for the origins whose pages may call the alerts API. An empty value allows none. If unset, web.allowed_origins decides, and without that no other origin may. `tandem alerts` uses it unless --web.cors.origin is given.',
    ),
  drop_labels: z
    .array(z.string().min(1))
    .default([])
    .describe(
      'Labels to remove from incoming alerts, so that alerts differing only in them are merged. Dedup’s replica labels are always removed.',
    ),
  mode: z
    .enum(['all', 'owners'])
    .default('all')
    .describe(
      'Selects the instances that notify for a group. With `all`, each instance waits its turn and sends unless an earlier one has. With `owners`, only the group’s owner sends, so the instances share the work.',
    ),
});

export type AlertsSection = ConfigOf<typeof alertsSection>;
