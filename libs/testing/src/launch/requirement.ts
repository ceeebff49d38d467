/** Something a test needs from the outside: a server, a program. */
export interface Requirement {
  /** Its name in `TANDEM_REQUIRE`, such as `redis`. */
  readonly name: string;
  /** Finds or installs it, or rejects with the reason why it is unavailable. */
  readonly acquire: () => Promise<unknown>;
  /** If set, `CI=true` alone does not make it mandatory. */
  readonly optional?: boolean;
}

export interface Availability {
  readonly name: string;
  /** The reason why it is unavailable, if it is. */
  readonly missing: string | undefined;
}

const acquired = new WeakMap<Requirement, Promise<Availability>>();

/** Acquires a requirement, once per process. Never rejects. */
export function availability(need: Requirement): Promise<Availability> {
  let found = acquired.get(need);
  if (found === undefined) {
    found = need.acquire().then(
      () => ({ name: need.name, missing: undefined }),
      (error: unknown) => ({ name: need.name, missing: error instanceof Error ? error.message : String(error) }),
    );
    acquired.set(need, found);
  }
  return found;
}

/**
 * A missing requirement fails its tests if `TANDEM_REQUIRE` lists it (comma-separated, or `all`), or if `CI=true` and
 * it is not optional.
 */
export function isMandatory(
  { name, optional = false }: Pick<Requirement, 'name' | 'optional'>,
  env: Readonly<Record<string, string | undefined>> = process.env,
): boolean {
  if (env['CI'] === 'true' && !optional) return true;
  const listed = (env['TANDEM_REQUIRE'] ?? '').split(',').map((entry) => entry.trim());
  return listed.includes(name) || listed.includes('all');
}
