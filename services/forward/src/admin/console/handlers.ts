import type { Handlers } from '@tandem/admin/console/handlers';
import type { SystemActions, SystemViews } from '@tandem/api/system';

import type { ForwardContext } from '../context.ts';
import { filterRejects, openRejectsOf, rejectReader } from './rejects.ts';
import { retryAction } from './retry.ts';

export function rejectsHandlers(
  context: ForwardContext,
  openRejects = openRejectsOf(context),
): Handlers<Pick<SystemViews, 'rejects' | 'reject'>, SystemActions> {
  const readReject = rejectReader(context);
  return {
    views: {
      rejects: async (query) => filterRejects(await openRejects(), query),
      reject: (query, { request }) => readReject(query, request.signal),
    },
    actions: { retry: retryAction(context) },
  };
}
