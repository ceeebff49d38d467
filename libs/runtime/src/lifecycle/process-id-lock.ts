/** The native transaction API of `lmdb`, which its type declarations omit. */
interface NativeLmdb {
  readonly nativeAddon: { readonly Txn: new (environment: unknown, flags: number) => { abort(): void } };
}

const READ_ONLY = 0x20000;

/**
 * LMDB identifies readers by process id and locks that id on the first read. If a process in another container holds
 * the lock, `lmdb` blocks for ten seconds and then fails without giving the cause. This takes the lock up front.
 *
 * @param lmdb the module, which this package does not depend on
 * @param root a newly opened database, which is closed if the id is taken
 * @throws {Error} with the reason and the remedy
 */
export function lockProcessId(lmdb: object, root: { close(): Promise<void> }): void {
  try {
    new (lmdb as NativeLmdb).nativeAddon.Txn(Reflect.get(root, 'env'), READ_ONLY).abort();
  } catch (cause) {
    void root.close();
    if (!String(cause).includes('temporarily unavailable')) throw cause;
    throw new Error(
      `a process of another container uses the directory with the same process id (${process.pid}). Stop that one, give each ` +
        'its own storage.path, or share one PID namespace (shareProcessNamespace in Kubernetes, --pid in Docker)',
      { cause },
    );
  }
}
