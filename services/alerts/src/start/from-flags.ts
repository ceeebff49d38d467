import { hostname } from 'node:os';

import { failure, type MatcherMode, type Outcome, success } from '@tandem/alertmanager';
import { linkHost, parseAddress } from '@tandem/runtime/config/address';
import { TandemError } from '@tandem/runtime/errors';
import type { ListenAddress } from '@tandem/runtime/server';
import type { Logger } from '@tandem/runtime/telemetry';

import { corsPatternOf, parseCorsOrigin } from '../api/cors.ts';
import type { AlertsSection } from '../config.ts';
import type { AlertFlags, AlertsCommandLine } from '../flags/alert-flags.ts';
import type { AlertsSettings } from '../service/options.ts';
import { MATCHER_MODES } from '../setup/alerts-file.ts';
import type { LabelDrops } from './from-config.ts';
import type { PeerNaming } from './instance.ts';
import type { PeerFlags } from './named-peers.ts';
import { type AlertsOptions, type AlertsWeb, orThrow, webAddress } from './options.ts';

/** The sections of the Tandem configuration that the flags are combined with. */
interface Sections {
  readonly alerts: AlertsSection;
  readonly storage: { readonly path: string };
  readonly web?: {
    readonly allowed_origins?: readonly string[] | undefined;
    readonly external_url?: Pick<URL, 'href'> | undefined;
  };
}

/** Resolves the flags of `tandem alerts`, and warns of those that mislead. @throws {TandemError} if one is invalid */
export function optionsFromFlags(
  { values: flags, given }: AlertsCommandLine,
  { alerts: section, storage, web }: Sections,
  drops: LabelDrops,
  logger: Logger,
): AlertsOptions {
  if (flags['web.systemd-socket'])
    throw new TandemError('TANDEM_ALERTS_CONFIG', '--web.systemd-socket is not supported');
  const features = orThrow(parseFeatures(flags['enable-feature']), 'error parsing the feature flag list');
  if (features.unused.length > 0)
    logger.warn({ features: features.unused.join(',') }, 'ignoring features that have no effect in Tandem');
  const listen = orThrow(listenAddresses(flags['web.listen-address']));
  return {
    // Without an explicit `--config.file`, this prefers the file that `tandem up` would read.
    file: (given.has('config.file') ? undefined : section.config_file) ?? flags['config.file'],
    settings: { ...orThrow(alertsSettings(flags, features, section)), ...drops },
    peer: peerNaming(flags),
    peerFlags: peerFlagsOf(flags, given),
    listen,
    web: webSettings(flags, listen[0], section, web),
    receiverNameInMetrics: features.receiverNameInMetrics,
    snapshotDirectory: flags['storage.path'],
    storagePath: storage.path,
  };
}

/** The cluster address is opened only if a flag speaks of a cluster. An instance without peers may be another's peer. */
function peerFlagsOf(flags: AlertFlags, given: AlertsCommandLine['given']): PeerFlags | undefined {
  const listenAddress = flags['cluster.listen-address'];
  const isNamed = ['cluster.peer', 'cluster.listen-address', 'cluster.advertise-address'].some((name) =>
    given.has(name),
  );
  return isNamed && listenAddress !== '' ? { peers: flags['cluster.peer'], listenAddress } : undefined;
}

export function peerNaming(flags: AlertFlags): PeerNaming {
  return {
    name: flags['cluster.peer-name'],
    advertiseAddress: flags['cluster.advertise-address'],
    listenAddress: flags['cluster.listen-address'],
  };
}

function webSettings(
  flags: AlertFlags,
  listen: ListenAddress,
  section: AlertsSection,
  web: Sections['web'],
): AlertsWeb {
  const corsOrigin = section.cors_origin ?? corsPatternOf(web?.allowed_origins);
  const ownUrl = flags['web.external-url'];
  const address = webAddress({
    externalUrl: ownUrl || (web?.external_url?.href ?? ''),
    // A proxy strips the path of `web.external_url`, so only that of the flag is a route prefix.
    routePrefix: flags['web.route-prefix'] ?? (ownUrl === '' ? '/' : undefined),
    hostname: linkHost(listen, hostname()),
    port: listen.port,
  });
  return {
    ...orThrow(address, 'failed to determine external URL'),
    cors: orThrow(parseCorsOrigin(flags['web.cors.origin'] ?? corsOrigin), 'error parsing --web.cors.origin'),
    getConcurrency: Math.max(0, flags['web.get-concurrency']),
    timeoutMs: Math.max(0, flags['web.timeout']),
    isShared: false,
  };
}

export function alertsSettings(
  flags: AlertFlags,
  { matcherMode, alertNamesInMetrics, groupKeysInMetrics }: Features,
  { drop_labels: dropLabels, mode }: AlertsSection,
): Outcome<AlertsSettings> {
  const invalid = POSITIVE.find((name) => flags[name] <= 0);
  if (invalid !== undefined) return failure(`--${invalid} must be positive`);
  return success({
    cluster: flags['cluster.label'],
    clusterDisabled: flags['cluster.listen-address'] === '',
    peerTimeoutMs: nonNegative(flags['cluster.peer-timeout']),
    retentionMs: flags['data.retention'],
    alertsGcIntervalMs: flags['alerts.gc-interval'],
    maintenanceIntervalMs: flags['data.maintenance-interval'],
    settleTimeoutMs: nonNegative(flags['cluster.settle-timeout']),
    startDelayMs: nonNegative(flags['dispatch.start-delay']),
    perAlertnameLimit: nonNegative(flags['alerts.per-alertname-limit']),
    maxSilences: nonNegative(flags['silences.max-silences']),
    maxSilenceSizeBytes: nonNegative(flags['silences.max-silence-size-bytes']),
    logSilences: flags['log.silences'],
    alertNamesInMetrics,
    groupKeysInMetrics,
    matcherMode,
    dropLabels: new Set(dropLabels),
    mode,
  });
}

/** Parses the values of `--web.listen-address`. At least one is required. */
export function listenAddresses(texts: readonly string[]): Outcome<readonly [ListenAddress, ...ListenAddress[]]> {
  const addresses: ListenAddress[] = [];
  for (const text of texts) {
    const address = parseAddress(text);
    if (address === undefined) return failure(`cannot listen on "${text}": expected host:port, such as :9093`);
    addresses.push(address);
  }
  const [first, ...others] = addresses;
  return first === undefined
    ? failure('no listen address: --web.listen-address is missing')
    : success([first, ...others]);
}

const POSITIVE = ['data.retention', 'alerts.gc-interval', 'data.maintenance-interval'] as const;

function nonNegative(value: number): number {
  return Math.max(0, value);
}

interface Features {
  readonly matcherMode: MatcherMode;
  /** These three add optional labels to the notification metrics. */
  readonly receiverNameInMetrics: boolean;
  readonly alertNamesInMetrics: boolean;
  readonly groupKeysInMetrics: boolean;
  /** Features that are accepted but have no effect in Tandem. */
  readonly unused: readonly string[];
}

const RECEIVER_NAMES = 'receiver-name-in-metrics';
const ALERT_NAMES = 'alert-names-in-metrics';
const GROUP_KEYS = 'group-key-in-metrics';
const LABELS: ReadonlySet<string> = new Set([RECEIVER_NAMES, ALERT_NAMES, GROUP_KEYS]);
const UNUSED: ReadonlySet<string> = new Set(['auto-gomemlimit', 'event-recorder', 'muted-alerts-in-nflog']);

/** Parses the comma-separated value of `--enable-feature`. */
export function parseFeatures(text: string): Outcome<Features> {
  const names = text === '' ? [] : text.split(',');
  const unknown = names.find((name) => !MATCHER_MODES.has(name) && !UNUSED.has(name) && !LABELS.has(name));
  if (unknown !== undefined) return failure(`unknown option '${unknown}' for --enable-feature`);
  const modes = new Set(names.flatMap((name) => MATCHER_MODES.get(name) ?? []));
  if (modes.size > 1) return failure('cannot have both classic and UTF-8 modes enabled');
  const [matcherMode = 'default'] = modes;
  return success({
    matcherMode,
    receiverNameInMetrics: names.includes(RECEIVER_NAMES),
    alertNamesInMetrics: names.includes(ALERT_NAMES),
    groupKeysInMetrics: names.includes(GROUP_KEYS),
    unused: names.filter((name) => UNUSED.has(name)),
  });
}
