import type { WrittenCommit } from './journal/contents.ts';
import { type EmbeddedLogOptions, openStore } from './store/options.ts';

export interface RowChanges<T> {
  get(key: string): T | undefined;
  /** The value must be JSON other than `null`, and must not be modified afterwards. */
  set(key: string, value: T): void;
  delete(key: string): void;
}

/** Rows of JSON that share the log's commits. Every process keeps them in memory, so they must be few and small. */
export interface SharedTable<T> {
  /** Returns the rows, with every change that was acknowledged to any process before the call. */
  read(): Promise<ReadonlyMap<string, T>>;
  /** Commits a change. It may run more than once, and must not throw after its first `set` or `delete`. */
  update<R>(change: (rows: RowChanges<T>) => R): Promise<R>;
  /** Reports the durable changes of any process from now on. Returns a function that ends the watch. */
  watch(listener: (key: string, value: T | undefined) => void): () => void;
  close(): Promise<void>;
}

/** @throws {LogError} as `openEmbeddedLog` does */
export async function openSharedTable<T>(options: EmbeddedLogOptions, name: string): Promise<SharedTable<T>> {
  // A process that opens only a table does not know whether undelivered records may expire.
  const store = await openStore({ keepsBacklog: () => true, ...options });
  const table = `shared/${name}` as const;
  const rows = (): Map<string, T> => new Map(store.rows.all(table) as ReadonlyMap<string, T>);
  const watches = new Set<(commits: readonly WrittenCommit[] | undefined) => void>();
  let closed: Promise<void> | undefined;
  return {
    read: async () => {
      const refreshed = store.refresh();
      const current = rows();
      await refreshed;
      return current;
    },
    update: (change) =>
      store.queue.change((transaction) =>
        change({
          get: (key) => transaction.get(table, key) as T | undefined,
          set: (key, value) => transaction.set(table, key, value),
          delete: (key) => transaction.delete(table, key),
        }),
      ),
    watch: (listener) => {
      // After a load nothing tells which rows were deleted meanwhile, except that they were there before.
      const known = new Set(rows().keys());
      const tell = (key: string, value: T | undefined): void => {
        if (value === undefined) known.delete(key);
        else known.add(key);
        listener(key, value);
      };
      const watch = (commits: readonly WrittenCommit[] | undefined): void => {
        if (commits === undefined) {
          const current = rows();
          for (const key of new Set([...known, ...current.keys()])) tell(key, current.get(key));
        }
        for (const { commit } of commits ?? []) {
          for (const [of, key, value] of commit.rows ?? []) if (of === table) tell(key, (value ?? undefined) as T);
        }
      };
      watches.add(watch);
      store.changes.listeners.add(watch);
      return () => {
        watches.delete(watch);
        store.changes.listeners.delete(watch);
      };
    },
    close: () => {
      for (const watch of watches) store.changes.listeners.delete(watch);
      return (closed ??= store.release());
    },
  };
}
