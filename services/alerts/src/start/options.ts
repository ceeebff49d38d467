import { failure, type Outcome, success } from '@tandem/alertmanager';
import { TandemError } from '@tandem/runtime/errors';
import type { ListenAddress } from '@tandem/runtime/server';

import type { CorsPolicy } from '../api/cors.ts';
import type { AlertsSettings } from '../service/options.ts';
import type { PeerNaming } from './instance.ts';
import type { PeerFlags } from './named-peers.ts';

/** Everything that is configured about the alerts service, whether by the flags of `tandem alerts` or by a file. */
export interface AlertsOptions {
  /** The path of alertmanager.yml. */
  readonly file: string;
  readonly settings: AlertsSettings;
  readonly peer: PeerNaming;
  /** Without them, the instance neither probes peers nor answers their probes. */
  readonly peerFlags?: PeerFlags | undefined;
  /** Other processes reach the API at the first address. */
  readonly listen: readonly [ListenAddress, ...ListenAddress[]];
  readonly web: AlertsWeb;
  readonly receiverNameInMetrics: boolean;
  /** Where the local copy is kept. */
  readonly storagePath: string;
  /** Where an Alertmanager may have left snapshots to import. */
  readonly snapshotDirectory: string;
}

export interface AlertsWeb extends WebAddress {
  readonly cors: CorsPolicy;
  readonly getConcurrency: number;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  /** Whether other services share the HTTP server. */
  readonly isShared: boolean;
}

interface WebAddress {
  /** Has no trailing slash. */
  readonly externalUrl: string;
  /** Either empty or a path such as `/alerts`. */
  readonly routePrefix: string;
}

interface WebAddressParts {
  /** `--web.external-url`, or empty if it is not set. */
  readonly externalUrl: string;
  /** `--web.route-prefix` */
  readonly routePrefix: string | undefined;
  readonly hostname: string;
  /** The configured port of the first listen address. */
  readonly port: number;
}

/** Derives the external URL and the route prefix, with Alertmanager's defaults. */
export function webAddress({ externalUrl, routePrefix, hostname, port }: WebAddressParts): Outcome<WebAddress> {
  const text = externalUrl === '' ? `http://${hostname}:${port}/` : externalUrl;
  if (!/^https?:\/\/[^/?#]/iu.test(text) || !URL.canParse(text)) {
    return failure(
      `invalid --web.external-url "${maskedUrl(text)}": expected http://host or https://host, with an optional path`,
    );
  }
  return success({
    externalUrl: text.replace(/\/+$/u, ''),
    routePrefix: normalizePrefix(routePrefix ?? new URL(text).pathname),
  });
}

function normalizePrefix(path: string): string {
  const bare = path.replaceAll(/^\/+|\/+$/gu, '');
  return bare === '' ? '' : `/${bare}`;
}

/** Masks the user info, which may contain a password. */
function maskedUrl(text: string): string {
  return text.replace(/\/\/[^/?#]*@/u, '//<secret>@');
}

/**
 * Unwraps a parse result.
 *
 * @param prefix a prefix for the error message
 * @throws {TandemError} `TANDEM_ALERTS_CONFIG`
 */
export function orThrow<Value>(outcome: Outcome<Value>, prefix?: string): Value {
  if (outcome.ok) return outcome.value;
  throw new TandemError('TANDEM_ALERTS_CONFIG', prefix === undefined ? outcome.error : `${prefix}: ${outcome.error}`);
}
