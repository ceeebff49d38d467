import type { TargetConfig } from '../config/index.ts';
import { likelyPaths } from './answers.ts';

/** A path that stores have for something else than remote write. */
export interface WrongPath {
  /** A sentence without a full stop. It quotes nothing of the URL but the known part. */
  readonly problem: string;
  /** Whether a store may answer that all is well, so that the samples are lost. */
  readonly swallows: boolean;
  readonly remedy: string;
}

/** Stores and proxies put prefixes before their paths, so only paths that are common words have to match whole. */
const PATHS: readonly (readonly [path: RegExp, purpose: string, swallows: boolean])[] = [
  [/\/api\/v1\/import(?=\/|$)/u, 'VictoriaMetrics’ import of other formats', true],
  [
    /\/(?:datadog|newrelic|zabbixconnector)\/(?=(?:api|infra)\/v\d\/)/u,
    'VictoriaMetrics’ path for another agent',
    true,
  ],
  [/\/(?:influx\/write|api\/v2\/write)$/u, 'for InfluxDB’s line protocol', false],
  [/\/(?:otlp\/v1\/metrics|opentelemetry\/(?:v1\/metrics|api\/v1\/push))$|^\/v1\/metrics$/u, 'for OTLP', false],
  [/\/loki\/api\/v1\/push$/u, 'for logs', false],
  [/^\/metrics\/job\//u, 'for the Pushgateway’s formats', false],
  [/\/api\/v1\/(?:read|query|query_range|series|labels|export)$|^\/(?:query|federate)$/u, 'for queries', true],
  [/^\/select\/[^/]+\/prometheus/u, 'vmselect’s, which only answers queries', false],
  [/^\/(?:metrics|targets|health|ready|ping)$|\/-\/(?:healthy|ready)$/u, 'a status page', true],
];

export function wrongPathOf({ url }: Pick<TargetConfig, 'url'>): WrongPath | undefined {
  if (url === undefined) return undefined;
  const path = new URL(url.reveal()).pathname.replaceAll(/\/+/gu, '/').replace(/\/$/u, '');
  for (const [pattern, purpose, swallows] of PATHS) {
    const [known] = pattern.exec(path) ?? [];
    if (known === undefined) continue;
    const loss = swallows ? '; a store may answer there with success, and keep nothing' : '';
    return { problem: `${known} is ${purpose}, and takes no remote write${loss}`, swallows, remedy: likelyPaths };
  }
  return undefined;
}
