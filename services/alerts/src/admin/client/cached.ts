const MIN_REFRESH_MS = 1000;
const MAX_REFRESH_MS = 30_000;
/** Loading takes at most about a tenth of the time. */
const REST_FACTOR = 10;
/** A result that is overdue by more than this is from an earlier visit, and is not shown again. */
const GRACE_MS = 10_000;

/** A result that all pages share. It is loaded only while someone asks, and less often the longer loading takes. */
export class Cached<Value> {
  readonly #load: () => Promise<Value>;
  readonly #now: () => number;
  #settled: Promise<Value> | undefined;
  #loading: Promise<Value> | undefined;
  #dueAtMs = 0;

  constructor(load: () => Promise<Value>, now: () => number) {
    this.#load = load;
    this.#now = now;
  }

  /** Answers with the latest result or failure, and starts a refresh if one is due. */
  get(): Promise<Value> {
    const overdueMs = this.#now() - this.#dueAtMs;
    const isSetBack = overdueMs < -MAX_REFRESH_MS;
    if (this.#settled === undefined || overdueMs > GRACE_MS || isSetBack) return this.#loading ?? this.refresh();
    if (overdueMs >= 0 && this.#loading === undefined) void this.refresh();
    return this.#settled;
  }

  /** Loads now. A load that began earlier may have missed a change, so its result is not kept. */
  refresh(): Promise<Value> {
    const startMs = this.#now();
    const loading = this.#load();
    const settle = (): void => {
      if (this.#loading !== loading) return;
      const restMs = Math.min(MAX_REFRESH_MS, Math.max(MIN_REFRESH_MS, (this.#now() - startMs) * REST_FACTOR));
      this.#settled = loading;
      this.#loading = undefined;
      this.#dueAtMs = this.#now() + restMs;
    };
    this.#loading = loading;
    loading.then(settle, settle);
    return loading;
  }
}
