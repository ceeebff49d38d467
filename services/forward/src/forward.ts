import { Supervisor } from '@tandem/runtime/lifecycle';
import type { Logger, Metrics } from '@tandem/runtime/telemetry';
import { withTimeout } from '@tandem/runtime/time';

import type { Target } from './config/target.ts';
import { Registrar, RENEW_MS } from './identity/registrar.ts';
import { FORWARD_METRICS } from './metrics.ts';
import { RunningTarget } from './running-target.ts';
import type { ForwardLog, ForwardSettings, TargetForwarderOptions } from './target-forwarder.ts';

export interface ForwardOptions extends Pick<TargetForwarderOptions, 'groups' | 'book' | 'roomUsedBy' | 'memory'> {
  readonly log: ForwardLog;
  readonly groupPrefix: string;
  readonly settings: ForwardSettings;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Sent as `User-Agent`. */
  readonly userAgent: string;
  /** When the process began, Unix ms. A store that this start adds gets what the process has logged since then. */
  readonly startedAtMs?: number;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

export interface ForwardService {
  readonly name: 'forward';
  /** The targets start in the background, once the log has said which of its targets they are. */
  start(): Promise<void>;
  /**
   * Replaces the targets in the background. Those named in `unchanged` keep running.
   *
   * @throws Error without changing anything, if a target's settings are unusable
   */
  reload(targets: readonly Target[], unchanged: ReadonlySet<string>): void;
  stop(): Promise<void>;
}

/** A stop gives the registry's group this long to be left. */
const LEAVE_MS = 1000;

/** Creates the service that forwards the source topics to every configured target. */
export function createForward(options: ForwardOptions): ForwardService {
  const { settings, logger, now } = options;
  const metrics = options.metrics.instruments(FORWARD_METRICS);
  const supervisor = new Supervisor(options);
  const create = (target: Target): RunningTarget => new RunningTarget(target, { ...options, metrics, supervisor });
  const stopping = new AbortController();
  const { signal } = stopping;
  const registrar = new Registrar({ ...options, signal });
  let running = new Map(settings.targets.map((target) => [target.name, create(target)]));
  let isStarted = false;
  /** Resolves once every target that a reload replaced or removed has committed and left its group. */
  let retired: Promise<unknown> = Promise.resolve();
  /** The registrar does one thing at a time. */
  let registering: Promise<unknown> = Promise.resolve();

  async function retire(name: string, target: RunningTarget): Promise<void> {
    await target
      .stop()
      .catch((error: unknown) => logger.warn({ target: name, error }, 'cannot stop forwarding cleanly'));
    metrics.claims.remove({ target: name });
    metrics.retentionUsed.remove({ target: name });
  }

  /** Keeps trying until a reload replaces the targets, because the log may be down. Never rejects. */
  async function startEventually(targets: ReadonlyMap<string, RunningTarget>, configuredAtMs: number): Promise<void> {
    const configured = Array.from(targets.values(), ({ target }) => target);
    await retired;
    await supervisor.run(
      { name: 'start forwarding', problem: 'cannot start forwarding; retrying', signal },
      async () => {
        if (targets !== running) return;
        const known = await registrar.register(configured, configuredAtMs);
        await Promise.all(known.map(async (identity) => targets.get(identity.name)?.start(identity)));
      },
    );
  }

  function startInBackground(configuredAtMs: number): void {
    const targets = running;
    registering = registering.then(() => startEventually(targets, configuredAtMs));
  }

  options.metrics.beforeRead(() => {
    for (const target of running.values()) target.collect();
  });
  return {
    name: 'forward',
    start() {
      isStarted = true;
      startInBackground(options.startedAtMs ?? now());
      const task = { name: 'register stores', problem: 'cannot renew the registry of stores', signal };
      void supervisor.repeat(task, { intervalMs: RENEW_MS }, () => {
        registering = registering.then(() => (signal.aborted ? undefined : registrar.renew()));
        return registering;
      });
      return Promise.resolve();
    },
    reload(targets, unchanged) {
      if (signal.aborted) return;
      const before = running;
      const kept = (name: string): RunningTarget | undefined => (unchanged.has(name) ? before.get(name) : undefined);
      running = new Map(targets.map((target) => [target.name, kept(target.name) ?? create(target)]));
      if (!isStarted) return;
      for (const [name, target] of before) {
        if (running.get(name) !== target) retired = Promise.all([retired, retire(name, target)]);
        if (!running.has(name)) logger.info({ target: name }, 'store removed');
      }
      for (const [name, target] of running) {
        if (before.get(name) !== target)
          logger.info({ target: name }, before.has(name) ? 'store changed' : 'store added');
      }
      startInBackground(now());
    },
    async stop() {
      stopping.abort();
      const left = withTimeout(registering, LEAVE_MS, () => undefined);
      await Promise.all([retired, left, ...[...running.values()].map((target) => target.stop())]);
    },
  };
}
