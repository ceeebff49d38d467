import { EVENTS_PATH, type ViewEvent } from '@tandem/api/common';

import { queryText } from './address.ts';

type Listener = (event: ViewEvent) => void;

const RECONNECT_MS = 2000;

/**
 * One event stream for all views on the page. Browsers allow only six connections to a host, so a hidden tab closes
 * its stream.
 */
class Connection {
  /** The listeners by view, which is a name with its query. */
  readonly #listeners = new Map<string, Set<Listener>>();
  readonly #latest = new Map<string, ViewEvent>();
  readonly #watchers = new Set<(isLost: boolean) => void>();
  #source: EventSource | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The server's clock minus the browser's. */
  #skewMs = 0;

  constructor() {
    document.addEventListener('visibilitychange', () => this.reopen());
  }

  /** The server's time, Unix ms. Ages and countdowns use it, because the browser's clock may be wrong. */
  get nowMs(): number {
    return Date.now() + this.#skewMs;
  }

  latestOf(view: string): ViewEvent | undefined {
    return this.#latest.get(view);
  }

  /** Returns a function that ends the subscription. */
  subscribe(view: string, listener: Listener): () => void {
    if (!this.#listeners.has(view)) this.reopen();
    const listeners = (this.#listeners.get(view) ?? new Set()).add(listener);
    this.#listeners.set(view, listeners);
    return () => {
      listeners.delete(listener);
      if (listeners.size > 0) return;
      this.#listeners.delete(view);
      this.#latest.delete(view);
      this.reopen();
    };
  }

  /** Reports whether the connection is lost. Returns a function that stops that. */
  watch(watcher: (isLost: boolean) => void): () => void {
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  /** Opens a new stream, which begins with the current result of every view. */
  reopen(delayMs = 0): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#open(), delayMs);
  }

  #open(): void {
    this.#source?.close();
    const views = [...this.#listeners.keys()];
    if (document.hidden || views.length === 0) return;
    // An address that was opened with a user name and password must not pass them on.
    const url = new URL(EVENTS_PATH + queryText({ view: views }), location.origin + location.pathname);
    const source = (this.#source = new EventSource(url));
    source.onopen = () => this.#report(false);
    source.onerror = () => {
      source.close();
      this.#report(true);
      this.reopen(RECONNECT_MS);
    };
    source.onmessage = ({ data }: MessageEvent<string>) => {
      const event = JSON.parse(data) as ViewEvent;
      const view = views[event.view] ?? '';
      this.#skewMs = event.nowMs - Date.now();
      if (this.#listeners.has(view)) this.#latest.set(view, event);
      for (const listener of this.#listeners.get(view) ?? []) listener(event);
    };
  }

  #report(isLost: boolean): void {
    for (const watcher of this.#watchers) watcher(isLost);
  }
}

export const connection = new Connection();
