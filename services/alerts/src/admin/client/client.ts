import { oncePerProcess } from '@tandem/admin/context';
import { Refused } from '@tandem/admin/refused';
import { firstFew, shorten } from '@tandem/admin/text/words';
import type { AlertCounts } from '@tandem/api/overview';
import { oneLine } from '@tandem/runtime/http-client';
import { z } from 'zod';

import type { AcknowledgementView, AlertView, GroupView, SilenceView, StatusView } from '../../api/views.ts';
import { Cached } from './cached.ts';
import type { ClientContext } from './context.ts';
import { parseGroups } from './parse-groups.ts';
import { remoteTransport } from './remote-transport.ts';
import { healthOf, isFree, type Snapshot, snapshotOf } from './snapshot.ts';
import { type ApiCall, localTransport, type Transport } from './transport.ts';

/** An installation need not have an alerts service. */
class NoAlertsService extends Refused {
  constructor() {
    super(404, 'No alerts service runs. Set alerts.config_file for "tandem up", or start "tandem alerts".');
  }
}

export const ACKNOWLEDGEMENTS_PATH = '/tandem/acknowledgements';

const API_ERROR = z.union([z.string(), z.object({ message: z.string() }).transform(({ message }) => message)]);

/** Calls the documented API of the alerts service. Everything here throws `Refused` if that fails. */
export class AlertsClient {
  readonly alerts: Cached<Snapshot>;
  readonly silences: Cached<readonly SilenceView[]>;
  readonly status: Cached<StatusView>;
  readonly #transport: Transport;

  constructor(transport: Transport, { stopping, now }: Pick<ClientContext, 'stopping' | 'now'>) {
    this.#transport = transport;
    const readGroups = async (text: string): Promise<Snapshot> => {
      const groups = await parseGroups(text, stopping);
      return snapshotOf(groups, await this.#acknowledgementsIn(groups), stopping);
    };
    this.alerts = new Cached(() => this.#call({ method: 'GET', path: '/alerts/groups' }, readGroups), now);
    this.silences = new Cached(() => this.call({ method: 'GET', path: '/silences' }), now);
    this.status = new Cached(() => this.call({ method: 'GET', path: '/status' }), now);
  }

  call<Result>(call: ApiCall): Promise<Result> {
    return this.#call(call, (text) => JSON.parse(text || 'null') as Result);
  }

  /** API v2 shows them as silences. An Alertmanager at `console.alerts_url` knows them only as that. */
  async #acknowledgementsIn(groups: readonly GroupView[]): Promise<readonly AcknowledgementView[]> {
    if (!groups.some(({ alerts }) => alerts.some(({ status }) => status.silencedBy.length > 0))) return [];
    try {
      return await this.call({ method: 'GET', path: ACKNOWLEDGEMENTS_PATH });
    } catch (error) {
      if (error instanceof Refused && error.status === 400) return [];
      throw error;
    }
  }

  async #call<Result>(call: ApiCall, read: (text: string) => Result | Promise<Result>): Promise<Result> {
    const answer = await this.#transport(call);
    if (answer === undefined) throw new NoAlertsService();
    const { status, text } = answer;
    if (status !== 200) throw new Refused(status < 500 ? 400 : 503, errorOf(text, status));
    try {
      return await read(text);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      throw new Refused(502, 'cannot read the answer of the alerts service: it is not JSON; check console.alerts_url');
    }
  }
}

function errorOf(text: string, status: number): string {
  try {
    return API_ERROR.parse(JSON.parse(text));
  } catch {
    return `the alerts service answered ${status} ${oneLine(text)}`.trim();
  }
}

export const alertsClientOf = oncePerProcess((context: ClientContext) => {
  const isConfigured = context.config().console.alerts_url !== undefined;
  const local = isConfigured ? undefined : localTransport(context.localRoutes, context.stopping);
  return new AlertsClient(local ?? remoteTransport(context), context);
});

/**
 * Counts the alerts for the overview. `firing` leaves out those that are silenced, inhibited or muted.
 *
 * @returns null without an alerts service
 * @throws {Refused} if it cannot be reached, or a `LogError` if it cannot be looked up
 */
export function alertCounts(context: ClientContext): Promise<AlertCounts | null> {
  return orNull(async () => {
    const alerts = [...(await alertsClientOf(context).alerts.get()).alerts.values()];
    const firing = alerts.filter(({ state }) => state === 'active');
    const free = firing.filter(isFree);
    const rank = free.reduce((worst, alert) => Math.min(worst, alert.rank), Infinity);
    const worst = free.filter((alert) => alert.rank === rank);
    const names = [...new Set(worst.map(({ labels }) => labels.get('alertname') ?? 'no name'))].sort();
    return {
      firing: firing.length,
      silenced: alerts.filter(({ state }) => state === 'silenced').length,
      acknowledged: firing.length - free.length,
      worst:
        free.length === 0
          ? null
          : { health: healthOf(rank), count: worst.length, names: firstFew(names.map(shorten), 3) },
      isCritical: firing.some((alert) => alert.rank === 0),
    };
  });
}

/**
 * Returns the labels of the alerts with one name that have not ended, even if they are silenced or acknowledged.
 *
 * @returns null without an alerts service
 * @throws {Refused} if it cannot be reached, or a `LogError` if it cannot be looked up
 */
export function firingLabels(context: ClientContext, name: string): Promise<readonly AlertView['labels'][] | null> {
  return orNull(async () => {
    const query = new URLSearchParams({ filter: `alertname=${JSON.stringify(name)}` });
    const alerts = await alertsClientOf(context).call<readonly AlertView[]>({ method: 'GET', path: '/alerts', query });
    return alerts.map(({ labels }) => labels);
  });
}

/** Resolves to null if there is no alerts service. */
export async function orNull<Result>(read: () => Promise<Result>): Promise<Result | null> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof NoAlertsService) return null;
    throw error;
  }
}
