import { operatorName } from '@tandem/admin/command/operator-name';
import type { Answer, Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { formatTable } from '@tandem/admin/terminal/output';
import { formatTime, NOTHING } from '@tandem/admin/text/times';
import { formatLabelSet } from '@tandem/alertmanager';

import type { AcknowledgementView } from '../../../api/views.ts';
import { ACKNOWLEDGEMENTS_PATH } from '../../client/client.ts';
import type { ClientConfig } from '../../client/context.ts';
import { asMatchers } from '../../client/history.ts';
import type { ApiCall } from '../../client/transport.ts';
import type { ACK, TAKEN, UNACK } from '../parameters.ts';
import { withClient } from './with-client.ts';

type ClientHost = Host<ClientConfig>;

export function acknowledge(args: Arguments<typeof ACK>, host: ClientHost): Promise<Answer> {
  const { alerts, by = operatorName(), comment, duration } = args;
  return call(host, { method: 'POST', body: { filter: [asMatchers(alerts)], by, comment, duration } });
}

export function takeBack({ alerts }: Arguments<typeof UNACK>, host: ClientHost): Promise<Answer> {
  return call(host, { method: 'DELETE', query: queryOf(alerts) });
}

export function listTaken({ alerts }: Arguments<typeof TAKEN>, host: ClientHost): Promise<Answer> {
  return call(host, { method: 'GET', query: queryOf(alerts) });
}

function queryOf(alerts: string | undefined): URLSearchParams {
  return new URLSearchParams(alerts === undefined ? {} : { filter: asMatchers(alerts) });
}

async function call(host: ClientHost, request: Omit<ApiCall, 'path'>): Promise<Answer> {
  const result = await withClient(host, (client) =>
    client.call<readonly AcknowledgementView[]>({ ...request, path: ACKNOWLEDGEMENTS_PATH }),
  );
  const rows = result.map(({ labels, by, endsAt, comment }) => [
    formatLabelSet(new Map(Object.entries(labels))),
    by,
    formatTime(Date.parse(endsAt)),
    comment || NOTHING,
  ]);
  const notes = [...new Set(result.flatMap(({ warning }) => warning ?? []))];
  const which = request.query?.size === 0 ? 'no alert' : 'no such alert';
  if (rows.length === 0) return { result, text: '', nothing: `${which} is acknowledged` };
  const end = request.method === 'DELETE' ? 'TAKEN-BACK' : 'UNTIL';
  return { result, text: formatTable(['ALERT', 'BY', end, 'COMMENT'], rows), notes };
}
