import { memberRecord } from '@tandem/records';

import { rewriteTopic } from '../../step/compacted.ts';
import type { MigrationStep } from '../../step/step.ts';

/**
 * A heartbeat of formats 1 to 7 has `apiUrl` in a header. Its instance was killed, because no process runs beside a
 * migration, and a copy with a new append time would pass for a sign of life. So it is deleted. Alerts, silences, the
 * record of who was notified and the history have one form in all formats.
 */
export const membersStep: MigrationStep = {
  name: 'the instances of the alerts service',
  async run(context) {
    await rewriteTopic(context, 'members', (record) => (memberRecord.decode(record).ok ? undefined : { value: null }));
  },
};
