import type { OtherFlags } from '@tandem/admin/completion/candidates';
import { ALERT_FLAGS } from '@tandem/alerts/flags';
import { configKeys } from '@tandem/runtime/config';

import { tandemSchema } from '../../setup/config/schema.ts';

export const OTHER_FLAGS: OtherFlags = { keys: configKeys(tandemSchema), ofAlerts: ALERT_FLAGS };
