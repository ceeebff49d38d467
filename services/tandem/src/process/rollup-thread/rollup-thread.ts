import type { RuleSet } from '@tandem/records';
import { ROLLUP_METRICS, type RollupOptions, type SeriesLayout } from '@tandem/rollup';
import type { StoreSource } from '@tandem/rollup/setup';
import type { GroupReport } from '@tandem/rollup/status';
import type { RuleConfig } from '@tandem/rule-sources/config';
import type { Metrics } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { VERSION } from '../../version.ts';
import { Thread } from '../threads/thread.ts';
import { lendLog, type LogBorrower, type LogOwner } from '../threads/shared-log.ts';
import { lendTelemetry, type TelemetryOwner } from '../threads/shared-telemetry.ts';

/** Twice V8's default, so that most of what one partition allocates in an evaluation dies without being copied. */
const YOUNG_MEGABYTES = 96;

/** With more selected series than this, one evaluation can keep the thread from answering. */
const WIDE_SERIES = 10_000;
/** How long a question waits for the thread, before the previous answer takes its place. */
const PATIENCE_MS = { wide: 50, narrow: 2000 };

/** Functions cannot be sent to a thread, so the type checker refuses them here. */
type Plain<T> = T extends (...args: never[]) => unknown ? never : { readonly [Key in keyof T]: Plain<T[Key]> };

type LabelKey = 'cluster_label' | 'replica_label' | 'extra_replica_labels' | 'overrides';

/** Planned rules are functions, so the thread plans them again from the text that the main thread has read. */
export interface RuleSource {
  readonly config: Plain<Omit<RuleConfig, 'seen'>> & Required<Pick<RuleConfig, 'seen'>>;
  readonly longWindowProblem: string | undefined;
  /** The rule sets of the log, if the installation has any. */
  readonly sets?: readonly RuleSet[] | undefined;
  /** The time until added groups begin, if it is not the usual one. */
  readonly headStartMs?: number;
  readonly store: Plain<StoreSource & { readonly labels: Pick<TandemConfig['dedup'], LabelKey> }> | undefined;
}

type FixedOptions = Plain<Pick<RollupOptions, 'settings' | 'groupPrefix'>>;

type Questions = Required<Pick<RollupOptions, 'isReceiving' | 'areWindowsOverfull'>>;

/** What the main thread offers. */
export interface RollupHost extends LogOwner, TelemetryOwner, Questions {}

/** What the thread offers. */
export interface RollupWorker {
  readonly create: (options: FixedOptions, version: string) => void;
  readonly resetRules: (source: RuleSource) => void;
  readonly replaceRules: (source: RuleSource) => void;
  readonly loadParts: () => Promise<void>;
  readonly stopLoading: () => void;
  readonly start: (layout: SeriesLayout) => Promise<void>;
  readonly stop: () => Promise<void>;
  readonly readiness: () => string | undefined;
  readonly report: () => readonly GroupReport[];
  readonly collect: () => Promise<void>;
}

export interface RollupThreadOptions extends FixedOptions, Questions, Pick<RollupOptions, 'log' | 'logger'> {
  readonly metrics: Metrics;
  /** It is called at the start, when the gate has loaded the layout. */
  readonly layout: () => SeriesLayout;
}

/**
 * Runs rollup in a thread with a heap of its own. Neither an evaluation nor the collection of its garbage then delays
 * the rest of the process.
 */
export class RollupThread {
  #isCreated = false;
  readonly #options: RollupThreadOptions;
  readonly #thread = new Thread<RollupWorker & LogBorrower>({
    entry: 'rollup-worker.js',
    failure: 'cannot evaluate rules: their thread has ended',
    // If a thread cannot even be loaded, neither could its successor.
    isVital: () => !this.#isCreated,
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MEGABYTES },
  });
  readonly #bridge = this.#thread.bridge;
  /** Aborts when it has stopped, or with the error when it has died. */
  readonly ended = this.#thread.ended;
  readonly collect = this.#asking(() => this.#bridge.call('collect'), undefined);
  readonly readiness = this.#asking(() => this.#bridge.call('readiness'), 'the rules are being loaded');
  readonly report = this.#asking(() => this.#bridge.call('report'), []);

  constructor(options: RollupThreadOptions) {
    const { log, logger, metrics, settings, groupPrefix, isReceiving, areWindowsOverfull } = options;
    this.#options = options;
    lendLog(log, this.#bridge, this.#thread.ended);
    this.ended.addEventListener('abort', lendTelemetry(logger, metrics, this.#bridge));
    this.#bridge.offer({ isReceiving, areWindowsOverfull });
    this.#thread.keepsProcessAlive(false);
    this.#bridge.call('create', { settings, groupPrefix }, VERSION).then(
      () => (this.#isCreated = true),
      (error: unknown) => this.#thread.fail(new Error('it cannot be set up', { cause: error })),
    );
  }

  /** Sets the rules before any have run. */
  resetRules(source: RuleSource): void {
    this.#bridge.tell('resetRules', source);
  }

  replaceRules(source: RuleSource): void {
    this.#bridge.tell('replaceRules', source);
  }

  async loadParts(signal: AbortSignal): Promise<void> {
    const stop = (): void => this.#bridge.tell('stopLoading');
    signal.throwIfAborted();
    signal.addEventListener('abort', stop, { once: true });
    this.#thread.keepsProcessAlive(true);
    await this.#bridge.call('loadParts').finally(() => {
      signal.removeEventListener('abort', stop);
      this.#thread.keepsProcessAlive(false);
    });
  }

  async start(): Promise<void> {
    this.#thread.keepsProcessAlive(true);
    await this.#bridge.call('start', this.#options.layout());
  }

  async stop(): Promise<void> {
    try {
      if (!this.ended.aborted) await this.#bridge.call('stop');
    } finally {
      await this.#thread.end('cannot reach the rules: they have stopped');
    }
  }

  #asking<Answer>(ask: () => Promise<Answer>, initial: Answer): () => Promise<Answer> {
    return this.#thread.asking({
      ask,
      initial,
      patienceMs: () => this.#patienceMs(),
      onError: (error) => this.#options.logger.debug({ error }, 'cannot read the state of the rules'),
    });
  }

  async #patienceMs(): Promise<number> {
    const { values } = await this.#options.metrics.instruments(ROLLUP_METRICS).series.get();
    return values.reduce((sum, { value }) => sum + value, 0) > WIDE_SERIES ? PATIENCE_MS.wide : PATIENCE_MS.narrow;
  }
}
