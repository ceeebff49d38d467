import type { Instances } from '@tandem/admin/status/instances';
import type { AlertsParts } from '@tandem/alerts/start';
import type { Address } from '@tandem/runtime/config';
import type { ReadinessCheck, Route } from '@tandem/runtime/server';

import type { TandemConfig } from '../../setup/config/schema.ts';
import type { ProcessBasics, ProcessParts } from '../assemble.ts';
import type { Reloadable } from '../auto-reload.ts';
import type { ProcessContext } from '../context.ts';
import type { Listening } from '../listening.ts';
import type { JobFiles } from './job-files.ts';
import type { OnTargets, ReadRules } from './reload.ts';

/** Alerts run alongside the other services only if `alerts.config_file` is set. */
export const SERVICES = ['ingest', 'dedup', 'rollup', 'forward', 'alerts'] as const;

export type ServiceName = (typeof SERVICES)[number];

export interface ProcessOptions extends ProcessBasics {
  readonly config: TandemConfig;
  readonly services: readonly ServiceName[];
  /** Used if `web.listen_address` is not set. */
  readonly defaultAddress: Address;
  /** Says why the process has its address, unless its caller has chosen that freely. */
  readonly listening?: Listening;
  /** The file that the configuration was read from, if any. */
  readonly configFile?: string | undefined;
  /** Reads the configuration again from its original sources. @throws {Error} listing every problem */
  readonly readConfig: () => TandemConfig;
  /** Without it, no last good versions are kept. */
  readonly files?: JobFiles;
  /** Called when a service that was left out for its files can run, and the process must be rebuilt. */
  readonly onMended?: () => void;
  /** Called when the log's layout changes and the process must be rebuilt. If omitted, the layout is not watched. */
  readonly onLayoutChange?: () => void;
  /** Migrates an embedded log of an earlier format. Without it, the process refuses such a log. */
  readonly migrate?: (() => Promise<void>) | undefined;
  /** Builds the console's routes, if the process serves it. They take the place of a service's route with their path. */
  readonly console?: ((context: ProcessContext) => readonly Route[]) | undefined;
}

export interface ServiceOptions extends ProcessOptions {
  /** Whether the server speaks TLS. */
  readonly isTls: boolean;
  /** Whether the embedded log refuses this process' appends for lack of space. */
  readonly isLogFull: () => boolean;
  /** Returns the reports in the log, without taking one of this process, which may still be starting. */
  readonly instances: () => Promise<Instances>;
}

/** The components, routes and reload hooks that services contribute to a process. */
export interface BuiltServices extends Required<Pick<ProcessParts, 'beforeServer' | 'failOpen' | 'components'>> {
  readonly routes: readonly Route[];
  readonly readiness: Readonly<Record<string, ReadinessCheck>>;
  /** These are called after a reload that changed dedup settings or tenant settings, respectively. */
  readonly onDedup: (config: TandemConfig) => void;
  readonly onTenants: (config: TandemConfig) => void;
  /** This is called after every reload, with the configuration in force. */
  readonly onReloaded: (config: TandemConfig) => void;
  /** Whether dedup holds the first partition here, which is true of one process at a time. */
  readonly leads: () => boolean;
  readonly handOver: ProcessParts['handOver'];
  /** Undefined unless the process runs forward. */
  readonly onTargets: OnTargets | undefined;
  /** Undefined unless the process runs rollup. */
  readonly readRules: ReadRules | undefined;
  /** Returns the state of the rules for instance reports, if the process runs rollup. */
  readonly packedRules: (() => Promise<Buffer>) | undefined;
  /** Returns how far back the rules read the log after a restart, if the process runs rollup. */
  readonly rulesLookbackMs: (() => number) | undefined;
  /** alertmanager.yml and its templates, if the process runs alerts. */
  readonly alertsConfig: Reloadable | undefined;
  /** Undefined unless the process runs alerts. */
  readonly putAlerts: AlertsParts['putAlerts'] | undefined;
}
