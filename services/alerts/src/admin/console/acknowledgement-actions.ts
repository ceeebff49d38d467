import { authorOf, GIVEN_NAME } from '@tandem/admin/console/author';
import type { Handlers } from '@tandem/admin/console/handlers';
import { Refused } from '@tandem/admin/refused';
import type { AcknowledgementActions } from '@tandem/api/alerts';
import { z } from 'zod';

import type { AcknowledgementView } from '../../api/views.ts';
import { ACKNOWLEDGEMENTS_PATH, type AlertsClient } from '../client/client.ts';
import { isFree } from '../client/snapshot.ts';
import type { ApiCall } from '../client/transport.ts';

const DRAFT = z.strictObject({
  fingerprint: z.string().optional(),
  group: z.string().optional(),
  name: GIVEN_NAME,
  comment: z.string().default(''),
  duration: z.string().trim().optional(),
});

export function acknowledgementActions(client: AlertsClient): Handlers<object, AcknowledgementActions>['actions'] {
  const change = async (call: Omit<ApiCall, 'path'>): Promise<{ count: number }> => {
    const changed = await client.call<readonly AcknowledgementView[]>({ ...call, path: ACKNOWLEDGEMENTS_PATH });
    // The change is made, whether or not the lists can be read.
    await Promise.allSettled([client.alerts.refresh(), client.silences.refresh()]);
    return { count: changed.length };
  };
  /** The alerts that somebody else has stay with them. */
  const freeAlertsOf = async (id: string): Promise<readonly string[]> => {
    const group = (await client.alerts.get()).groups.find((one) => one.id === id);
    const free = group?.alerts.filter(isFree) ?? [];
    if (free.length === 0) throw new Refused(409, 'cannot acknowledge: this group has no alert left to take');
    return free.map(({ view }) => view.fingerprint);
  };
  return {
    acknowledge: async (body, { user }) => {
      const { fingerprint, group, name, ...rest } = DRAFT.parse(body);
      if ((fingerprint === undefined) === (group === undefined)) {
        throw new Refused(400, 'cannot acknowledge: give either fingerprint or group');
      }
      const chosen = group === undefined ? [fingerprint] : await freeAlertsOf(group);
      return change({ method: 'POST', body: { ...rest, fingerprint: chosen, by: authorOf(user, name) } });
    },
    unacknowledge: (body) => {
      const chosen = z.strictObject({ fingerprint: z.string() }).parse(body);
      return change({ method: 'DELETE', query: new URLSearchParams(chosen) });
    },
  };
}
