import type { Finding } from '@tandem/api/common';
import type { ServerSecurity } from '@tandem/runtime/server';
import { gauge, type Logger, type Metrics } from '@tandem/runtime/telemetry';

import type { EntranceRules } from './entrance.ts';

export const EXPOSURE_METRICS = {
  open: gauge({
    name: 'tandem_web_open_to_pages',
    help: '1 if any web page can control this process, because it has no users and this key is not set.',
    labels: ['key'],
  }),
};

const KEYS = ['web.allowed_hosts', 'web.allowed_origins'] as const;
const CLOSING_LINES = {
  'web.allowed_hosts': 'allowed_hosts: [localhost]',
  'web.allowed_origins': 'allowed_origins: []',
};

export interface Guards {
  readonly web: EntranceRules | undefined;
  readonly security: Pick<ServerSecurity, 'tls' | 'asksForPassword'> | undefined;
  /** Whether it serves the alerts API with the default for other origins. All other routes refuse them. */
  readonly hasDefaultCors: boolean;
}

/** Returns the keys whose absence lets any web page that an operator opens control a process. */
export function openKeys({ web, security, hasDefaultCors }: Guards): readonly (typeof KEYS)[number][] {
  if (security?.asksForPassword === true) return [];
  const isOpen = {
    // Our certificate does not fit a name that a page has pointed at us.
    'web.allowed_hosts': (web?.allowed_hosts ?? []).length === 0 && security?.tls === undefined,
    'web.allowed_origins': web?.allowed_origins === undefined && hasDefaultCors,
  };
  return KEYS.filter((key) => isOpen[key]);
}

export const EXPOSURE_REMEDY =
  'Set up users, or add these lines to tandem.yaml with every host name under which Tandem is reached, and restart.';

export function exposureFindings(open: readonly string[]): readonly Finding[] {
  const keys = KEYS.filter((key) => open.includes(key));
  if (keys.length === 0) return [];
  const unset = `${keys.join(' and ')} ${keys.length === 1 ? 'is' : 'are'} not set`;
  return [
    {
      health: 'warning',
      problem: `Any web page that an operator opens can control Tandem: there are no users, and ${unset}.`,
      remedy: EXPOSURE_REMEDY,
      paste: ['web:', ...keys.map((key) => CLOSING_LINES[key])].join('\n  '),
    },
  ];
}

/** Warns now, and keeps the gauge up to date, because users can be added and removed while the process runs. */
export function reportExposure(guards: Guards, metrics: Metrics, logger: Logger): void {
  const { open } = metrics.instruments(EXPOSURE_METRICS);
  metrics.beforeRead(() => {
    const keys = openKeys(guards);
    for (const key of KEYS) open.set({ key }, Number(keys.includes(key)));
  });
  const unset = openKeys(guards);
  if (unset.length === 0) return;
  const remedy = `set up users, or list your host names in tandem.yaml: web: { ${unset.map((key) => CLOSING_LINES[key]).join(', ')} }`;
  logger.warn({ unset: unset.join(' '), remedy }, 'any web page that an operator opens can control Tandem');
}
