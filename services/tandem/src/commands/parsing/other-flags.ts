import type { OtherFlags } from '@tandem/admin/completion/candidates';
import { ALERT_FLAGS } from '@tandem/alerts/flags';
import { listedKeys } from '@tandem/runtime/config';

import { tandemSchema } from '../../setup/config/schema.ts';

export const OTHER_FLAGS: OtherFlags = { keys: listedKeys(tandemSchema), ofAlerts: ALERT_FLAGS };
