import { authorOf, GIVEN_NAME } from '@tandem/admin/console/author';
import type { Handlers } from '@tandem/admin/console/handlers';
import { Refused } from '@tandem/admin/refused';
import type { SilenceActions } from '@tandem/api/alerts';
import { parseDuration } from '@tandem/runtime/config/duration';
import { z } from 'zod';

import { matcherViews } from '../../api/matcher-views.ts';
import type { SilenceView } from '../../api/views.ts';
import type { AlertsClient } from '../client/client.ts';
import { matchersFrom } from './parameters.ts';

/** RFC 3339 has four digits for the year. */
const LAST_MS = Date.UTC(9999, 11, 31);

/** It becomes a segment of a path. */
const ID = z.guid('expected the ID of a silence');
const DRAFT = z.strictObject({
  id: ID.nullable(),
  filter: z.string(),
  startsAtMs: z.int().min(0).max(LAST_MS).nullable(),
  duration: z.string().trim(),
  createdBy: z.string().trim().default(''),
  name: GIVEN_NAME,
  comment: z.string().trim().min(1, 'say why the alerts are silenced'),
});

export function silenceActions(client: AlertsClient, now: () => number): Handlers<object, SilenceActions>['actions'] {
  const read = (id: string): Promise<SilenceView> => client.call({ method: 'GET', path: `/silence/${id}` });
  const changed = async (id: string): Promise<{ id: string }> => {
    void client.alerts.refresh();
    // The change is made, whether or not the list can be read.
    await client.silences.refresh().catch(() => undefined);
    return { id };
  };
  const post = async (body: object): Promise<{ id: string }> =>
    changed((await client.call<{ silenceID: string }>({ method: 'POST', path: '/silences', body })).silenceID);
  return {
    saveSilence: async (body, { user }) => {
      const draft = DRAFT.parse(body);
      const createdBy = authorOf(user, draft.name) || draft.createdBy;
      if (createdBy === '') throw new Refused(400, 'cannot save the silence: say who makes it');
      const matchers = matcherViews(matchersFrom(draft.filter));
      if (matchers.length === 0) throw new Refused(400, 'cannot save the silence: it needs a matcher');
      const old = draft.id === null ? undefined : await read(draft.id);
      const times = timesOf(draft, old?.status.state === 'expired' ? undefined : old, now());
      return post({
        id: old?.id,
        annotations: old?.annotations,
        matchers,
        ...times,
        createdBy,
        comment: draft.comment,
      });
    },
    extendSilence: async (body) => {
      const { id, duration } = z.strictObject({ id: ID, duration: z.string().trim() }).parse(body);
      const old = await read(id);
      if (old.status.state === 'expired') throw new Refused(409, 'cannot extend the silence: it has expired');
      return post({ ...old, endsAt: after(Date.parse(old.endsAt), duration) });
    },
    expireSilence: async (body) => {
      const { id } = z.strictObject({ id: ID }).parse(body);
      await client.call({ method: 'DELETE', path: `/silence/${id}` });
      return changed(id);
    },
  };
}

function timesOf(
  { startsAtMs, duration }: z.infer<typeof DRAFT>,
  old: SilenceView | undefined,
  nowMs: number,
): Pick<SilenceView, 'startsAt' | 'endsAt'> {
  const startMs = startsAtMs ?? (old === undefined ? nowMs : Date.parse(old.startsAt));
  const endsAt = duration === '' && old !== undefined ? old.endsAt : after(Math.max(startMs, nowMs), duration);
  return { startsAt: new Date(startMs).toISOString(), endsAt };
}

function after(timeMs: number, duration: string): string {
  const lengthMs = parseDuration(duration.replaceAll(' ', '')) ?? 0;
  if (lengthMs > 0 && timeMs + lengthMs <= LAST_MS) return new Date(timeMs + lengthMs).toISOString();
  throw new Refused(400, `cannot read the duration ${JSON.stringify(duration)}: expected one such as 30m, 2h or 1d`);
}
