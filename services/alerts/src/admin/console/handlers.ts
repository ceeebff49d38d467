import type { Handlers } from '@tandem/admin/console/handlers';
import { Refused } from '@tandem/admin/refused';
import type { AlertsActions, AlertsStatus, AlertsViews } from '@tandem/api/alerts';
import type { HistoryViews } from '@tandem/api/history';

import type { StatusView } from '../../api/views.ts';
import { AlertsClient, orNull } from '../client/client.ts';
import type { PagesContext } from '../client/context.ts';
import type { Transport } from '../client/transport.ts';
import { acknowledgementActions } from './acknowledgement-actions.ts';
import { AlertSearch } from './alert-search.ts';
import { historyViews } from './history-views.ts';
import { Notifications } from './notifications.ts';
import { matchersFrom } from './parameters.ts';
import { silenceActions } from './silence-actions.ts';
import { listSilences, silenceOf } from './silence-list.ts';

type AlertsHandlers = Handlers<AlertsViews & HistoryViews, AlertsActions>;

/** Returns the handlers for the alerts service in this process, whichever one `console.alerts_url` names. */
export function ownAlertsHandlers(context: PagesContext, transport: Transport): AlertsHandlers {
  return alertsHandlers(context, new AlertsClient(transport, context));
}

export function alertsHandlers(context: PagesContext, client: AlertsClient): AlertsHandlers {
  const notifications = new Notifications(context, client);
  let latest: AlertSearch | undefined;
  const search = async (): Promise<AlertSearch> => {
    const snapshot = await client.alerts.get();
    if (latest?.snapshot !== snapshot) latest = new AlertSearch(snapshot, context.stopping);
    return latest;
  };
  return {
    views: {
      alerts: (query) => orNull(async () => (await search()).list(query)),
      alert: (query) => orNull(async () => (await search()).detail(query)),
      silences: (query) => orNull(async () => listSilences(await client.silences.get(), await search(), query)),
      silence: async (query) => {
        const silence = (await client.silences.get()).find(({ id }) => id === query.get('id'));
        if (silence === undefined) throw new Refused(404, 'This silence does not exist, or has been deleted.');
        return silenceOf(silence);
      },
      silencePreview: async (query) => (await search()).coverage(matchersFrom(query.get('filter') ?? '')),
      notifications: (query) => orNull(() => notifications.list(query)),
      whyTold: (query, { request }) => notifications.why(query, request.signal),
      alertsStatus: () => orNull(async () => statusOf(await client.status.get())),
      ...historyViews(client, context.now),
    },
    actions: { ...silenceActions(client, context.now), ...acknowledgementActions(client) },
  };
}

function statusOf({ cluster, config, uptime, versionInfo }: StatusView): AlertsStatus {
  return {
    yaml: config.original,
    name: cluster.name ?? null,
    clusterState: cluster.status,
    peers: cluster.peers,
    startedAtMs: Date.parse(uptime),
    compatibleVersion: versionInfo['version'] ?? '',
  };
}
