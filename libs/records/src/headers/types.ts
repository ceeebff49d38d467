/** How the value of a header is written as text. */
export interface HeaderType<T> {
  /** For the reference. */
  readonly name: string;
  /** Returns `undefined` for a text that is not of this type. */
  parse(text: string): T | undefined;
  /** Returns the empty text for a value that is said by leaving the header out. */
  format(value: T): string;
  /** Says why `parse` has refused a text. Without it, such a text counts as absent. */
  problemOf?(text: string): string;
}

export const TEXT: HeaderType<string> = { name: 'text', parse: (text) => text, format: (text) => text };

export const FLAG: HeaderType<true> = { name: '`true`', parse: (text) => text === 'true' || undefined, format: String };

/** Unix ms. */
export const TIME: HeaderType<number> = { ...integerFrom(Number.MIN_SAFE_INTEGER), name: 'time' };
/** A time that may be `-Infinity`, and is 0 if it is not known. */
export const BOUND: HeaderType<number> = { ...TIME, parse: (text) => Number(text) || undefined };
export const NUMBER: HeaderType<number> = integerFrom(0);
export const COUNT: HeaderType<number> = { ...NUMBER, format: (count) => (count > 0 ? String(count) : '') };

export function integerFrom(minimum: number): HeaderType<number> {
  const expected = minimum < 0 ? 'a whole number' : `a whole number of at least ${minimum}`;
  return {
    name: 'number',
    parse(text) {
      const number = /^-?\d{1,16}$/.test(text) ? Number(text) : NaN;
      return Number.isSafeInteger(number) && number >= minimum ? number : undefined;
    },
    format: (number) => String(Math.floor(number)),
    problemOf: (text) => `${JSON.stringify(text.slice(0, 40))} is not ${expected}`,
  };
}

/** One of the keys of a table. A later version may have more. */
export function keyIn<Key extends string>(table: Readonly<Record<Key, unknown>>): HeaderType<Key> {
  return { name: 'text', parse: (text) => (Object.hasOwn(table, text) ? (text as Key) : undefined), format: String };
}

/** A record lists at most this many down targets. */
export const MAX_DOWN_TARGETS = 64;

export const TARGET_HASHES: HeaderType<readonly string[]> = {
  name: 'list',
  parse(text) {
    const targets = text.split(',', MAX_DOWN_TARGETS + 1);
    const isValid = targets.length <= MAX_DOWN_TARGETS && targets.every((target) => /^[0-9a-f]{16}$/.test(target));
    return isValid ? targets : undefined;
  },
  format: (targets) => targets.slice(0, MAX_DOWN_TARGETS).join(','),
  problemOf: (text) =>
    text.split(',', MAX_DOWN_TARGETS + 1).length > MAX_DOWN_TARGETS
      ? `more than ${MAX_DOWN_TARGETS} targets`
      : 'a target is not 16 hexadecimal digits',
};

/** A target under whose labels each replica scrapes something else. */
export interface DifferingTarget {
  readonly job: string;
  readonly instance: string;
}

const MAX_LABEL_LENGTH = 200;

export const TARGET_NAMES: HeaderType<readonly DifferingTarget[]> = {
  name: 'URL query',
  parse(text) {
    const query = new URLSearchParams(text);
    const instances = query.getAll('instance');
    return query.getAll('job').map((job, index) => ({ job, instance: instances[index] ?? '' }));
  },
  format(targets) {
    const query = new URLSearchParams();
    for (const { job, instance } of targets) {
      query.append('job', job.slice(0, MAX_LABEL_LENGTH));
      query.append('instance', instance.slice(0, MAX_LABEL_LENGTH));
    }
    return query.toString();
  },
};
