import { Secret } from '@tandem/runtime/config';

import type { TargetConfig } from './index.ts';
import type { KafkaConfig } from './kafka.ts';

/** What makes two targets the same one, whatever they are called. The texts hold secrets. */
export interface Destination {
  /** The URL, or the brokers and the topic. */
  readonly address: string;
  /** The URL, and all else that can choose a store or a tenant behind it. */
  readonly place: string;
  /** The settings that say which series it gets. */
  readonly selection: string;
  /** Whether the URL names another store on each machine. */
  readonly isLocal: boolean;
}

const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])$/u;

export function destinationOf(target: TargetConfig): Destination {
  const selection = revealed([
    [target.tenants, target.tenant_header, target.tenant_from, target.tenant_label, target.tenant_ids],
    [target.write_relabel_configs, target.aggregate],
  ]);
  return { selection, ...(target.kafka === undefined ? placeOfUrl(target) : placeOfTopic(target.kafka)) };
}

/** Says where a target is, without secrets. */
export function addressOf({ url, kafka }: Pick<TargetConfig, 'url' | 'kafka'>): string {
  if (kafka === undefined) return String(url);
  const brokers = kafka.brokers.length === 0 ? 'the log’s brokers' : kafka.brokers.join();
  return `Kafka topic ${kafka.topic} (${kafka.format}) on ${brokers}`;
}

function placeOfUrl(target: TargetConfig): Omit<Destination, 'selection'> {
  const url = new URL(target.url?.reveal() ?? '');
  url.password = '';
  const basic = target.basic_auth;
  const tls = target.tls_config;
  return {
    address: url.href,
    place: revealed([
      [url.href, target.proxy_url, target.headers, target.http_headers],
      [basic?.username, basic?.username_file, target.authorization, target.bearer_token, target.bearer_token_file],
      [target.oauth2, target.sigv4, target.azuread, tls?.cert, tls?.cert_file],
    ]),
    isLocal: LOOPBACK.test(url.hostname),
  };
}

function placeOfTopic({ brokers, topic, format }: KafkaConfig): Omit<Destination, 'selection'> {
  return {
    address: JSON.stringify([brokers.toSorted(), topic]),
    place: JSON.stringify([brokers.toSorted(), topic, format]),
    isLocal: brokers.some((broker) => LOOPBACK.test(broker.replace(/:\d+$/u, ''))),
  };
}

function revealed(settings: unknown): string {
  // A replacer is given the result of `toJSON`, which is masked.
  return JSON.stringify(settings, function (this: Record<string, unknown>, key, value: unknown) {
    const original = this[key];
    return original instanceof Secret ? original.reveal() : value;
  });
}
