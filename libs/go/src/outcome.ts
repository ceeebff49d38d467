/** A value, or an error message. */
export type Outcome<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: string };

export function success<T>(value: T): Outcome<T> {
  return { ok: true, value };
}

export function failure(error: string): { readonly ok: false; readonly error: string } {
  return { ok: false, error };
}

/** Converts the items in order, and stops at the first that fails. */
export function allOf<Item, T>(
  items: Iterable<Item>,
  convert: (item: Item, index: number) => Outcome<T>,
): Outcome<readonly T[]> {
  const values: T[] = [];
  for (const item of items) {
    const outcome = convert(item, values.length);
    if (!outcome.ok) return outcome;
    values.push(outcome.value);
  }
  return success(values);
}
