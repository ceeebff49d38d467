import { labelsOf } from '@tandem/promql';
import type { Metrics } from '@tandem/runtime/telemetry';
import { z } from 'zod';

import { type NotifierConfig, notifierKeys } from './config.ts';
import { Destinations } from './destinations.ts';
import { NOTIFIER_METRICS } from './metrics.ts';
import { builtInAt, type Notice, runbookLink } from './notices.ts';
import type { NotifierSettings } from './settings.ts';
import { discoveriesOf, hasOtherDestinations, type TermOptions } from './term.ts';

/** An alert that a process raises about itself. */
export interface Trouble {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

/** Where troubles are sent. */
export interface TroubleSettings {
  /** Without it, they go to Tandem's own alerts service. */
  readonly alerting?: NotifierConfig | undefined;
  readonly externalUrl: string;
  /** It is named only to an Alertmanager with a tenant header. */
  readonly tenant: string;
}

interface TroubleSenderOptions extends Omit<TermOptions, 'log' | 'topics' | 'settings'> {
  /** It must not be the notifier's registry, whose gauges this would overwrite. */
  readonly metrics: Metrics;
  readonly signal: AbortSignal;
}

/** Sends troubles where the alerts of rules go. It needs neither the rules nor the log, which may be the trouble. */
export class TroubleSender {
  readonly #options: TroubleSenderOptions;
  readonly #destinations: Destinations;
  readonly #defaults: NotifierConfig = z.object(notifierKeys).parse({});
  #followed: NotifierConfig | undefined;
  #firedAtMs = new Map<string, number>();

  constructor(options: TroubleSenderOptions) {
    const metrics = options.metrics.instruments(NOTIFIER_METRICS);
    this.#options = options;
    this.#destinations = new Destinations({ ...options, metrics, inheritedAtMs: 0 });
  }

  /** Call it every few seconds. A trouble that is no longer listed resolves. */
  send(troubles: readonly Trouble[], { alerting = this.#defaults, externalUrl, tenant }: TroubleSettings): void {
    if (hasOtherDestinations(this.#followed, alerting))
      this.#destinations.follow(discoveriesOf(alerting, this.#options));
    this.#followed = alerting;
    const settings: NotifierSettings = {
      isEnabled: true,
      // The next process does not know of this one's troubles, so they have to end soon after it.
      alerting: { ...alerting, outage_tolerance: 0 },
      externalUrl,
      tenantHeader: '',
      tenantLabel: '',
      unlabelledTenant: tenant,
      clusterLabelOf: () => '',
    };
    const notices = troubles.map((trouble) => this.#noticeOf(trouble, tenant, externalUrl));
    this.#firedAtMs = new Map(notices.map(({ id, firedAtMs }) => [id, firedAtMs]));
    this.#destinations.send(notices, settings);
  }

  #noticeOf({ labels, annotations }: Trouble, tenant: string, externalUrl: string): Notice {
    const id = JSON.stringify(labels);
    const nowMs = this.#options.clock.now();
    return {
      ...builtInAt(nowMs),
      id,
      tenant,
      labels: labelsOf(Object.entries(labels)),
      annotations: labelsOf(
        Object.entries({ ...annotations, runbook: runbookLink(labels['alertname'] ?? '', externalUrl) }),
      ),
      page: () => '#/system',
      firedAtMs: Math.min(this.#firedAtMs.get(id) ?? nowMs, nowMs),
    };
  }
}
