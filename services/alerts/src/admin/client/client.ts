import { oncePerProcess } from '@tandem/admin/context';
import { Refused } from '@tandem/admin/refused';
import { oneLine } from '@tandem/runtime/http-client';
import { z } from 'zod';

import type { SilenceView, StatusView } from '../../api/views.ts';
import { Cached } from './cached.ts';
import type { ClientContext } from './context.ts';
import { parseGroups } from './parse-groups.ts';
import { remoteTransport } from './remote-transport.ts';
import { type Snapshot, snapshotOf } from './snapshot.ts';
import { type ApiCall, localTransport, type Transport } from './transport.ts';

/** An installation need not have an alerts service. */
class NoAlertsService extends Refused {
  constructor() {
    super(404, 'No alerts service runs. Set alerts.config_file for "tandem up", or start "tandem alerts".');
  }
}

const API_ERROR = z.union([z.string(), z.object({ message: z.string() }).transform(({ message }) => message)]);

/** Calls the documented API of the alerts service. Everything here throws `Refused` if that fails. */
export class AlertsClient {
  readonly alerts: Cached<Snapshot>;
  readonly silences: Cached<readonly SilenceView[]>;
  readonly status: Cached<StatusView>;
  readonly #transport: Transport;

  constructor(transport: Transport, { stopping, now }: Pick<ClientContext, 'stopping' | 'now'>) {
    this.#transport = transport;
    const readGroups = async (text: string): Promise<Snapshot> =>
      snapshotOf(await parseGroups(text, stopping), stopping);
    this.alerts = new Cached(() => this.#call({ method: 'GET', path: '/alerts/groups' }, readGroups), now);
    this.silences = new Cached(() => this.call({ method: 'GET', path: '/silences' }), now);
    this.status = new Cached(() => this.call({ method: 'GET', path: '/status' }), now);
  }

  call<Result>(call: ApiCall): Promise<Result> {
    return this.#call(call, (text) => JSON.parse(text || 'null') as Result);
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
export function alertCounts(context: ClientContext): Promise<{ firing: number; silenced: number } | null> {
  return orNull(async () => {
    const counts = { active: 0, silenced: 0, inhibited: 0, muted: 0 };
    for (const { state } of (await alertsClientOf(context).alerts.get()).alerts.values()) counts[state]++;
    return { firing: counts.active, silenced: counts.silenced };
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
