import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';

import { type TargetConfig, tenancyOf } from '@tandem/forward';
import type { Destinations } from '@tandem/ingest';

import type { TandemConfig } from './schema.ts';

const LOOPBACK = /^\w+:\/\/(?:localhost|127\.[\d.]+|\[::1\])(?:[:/]|$)/u;
/** The values of other headers may be secrets, which no hash should help to guess. */
const NAMES_TENANT = /org|tenant|account|project/iu;

/** Describes the log and the stores, so that two installations can compare theirs. */
export function destinationsOf(config: TandemConfig): Destinations {
  return { log: logOf(config), stores: new Map(config.forward.targets.map((one) => [one.name, storeOf(one, config)])) };
}

/** Instances may reach one Kafka by different addresses, and one folder by different paths and from several containers. */
function logOf({ stream, storage }: TandemConfig): string {
  if (stream.driver === 'kafka') return `kafka ${stream.kafka.topic_prefix}`;
  const folder = statSync(join(storage.path, 'log'), { throwIfNoEntry: false });
  // Where the system tells no time of birth, Node.js gives that of the last change.
  return `folder ${folder?.ino} ${folder?.birthtimeMs === folder?.ctimeMs ? '' : folder?.birthtimeMs}`;
}

/** Has all that can send the same samples to another store, tenant or series. A `Secret` is masked. */
function storeOf(target: TargetConfig, config: TandemConfig): string {
  return JSON.stringify([
    ...(target.kafka === undefined ? placeOfUrl(target) : placeOfTopic(target.kafka, config)),
    [target.tenant_header, target.tenant_label, target.tenant_ids, target.tenants, target.write_relabel_configs],
    ...(target.tenant_from === undefined ? [] : [tenancyOf(target).routing?.digest]),
  ]);
}

function placeOfUrl(target: TargetConfig): unknown[] {
  const url = new URL(target.url?.reveal() ?? '');
  const headers = Object.entries(target.headers).filter(([name]) => NAMES_TENANT.test(name));
  return [
    [url.host, url.pathname, LOOPBACK.test(url.origin) ? hostname() : ''],
    [...url.searchParams].filter(([name]) => name === 'extra_label' || NAMES_TENANT.test(name)),
    [url.username, target.basic_auth?.username, target.http_headers],
    headers.map(([name, value]) => [name.toLowerCase(), value.reveal()]),
  ];
}

function placeOfTopic({ brokers, topic }: NonNullable<TargetConfig['kafka']>, config: TandemConfig): unknown[] {
  const all = brokers.length > 0 ? brokers : config.stream.kafka.brokers;
  const isLocal = all.some((broker) => LOOPBACK.test(`kafka://${broker}`));
  return [all.toSorted(), topic, isLocal ? hostname() : ''];
}
