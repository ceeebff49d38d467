import { z } from 'zod';

type Keys = Readonly<Record<string, unknown>>;
type Rule = z.core.$ZodCheck<Keys>;

function isSet(value: unknown): boolean {
  return value !== undefined && value !== false;
}

/** Allows at most one of the keys. */
export function exclusive(...keys: readonly string[]): Rule {
  return z.superRefine((section: Keys, context) => {
    const [first, second] = keys.filter((key) => isSet(section[key]));
    if (second === undefined) return;
    context.addIssue({ code: 'custom', path: [second], message: `expected only one of ${first} and ${second}` });
  });
}

/** Allows `key` only together with one of the others. */
export function needs(key: string, ...others: readonly string[]): Rule {
  return z.refine((section: Keys) => !isSet(section[key]) || others.some((other) => isSet(section[other])), {
    path: [key],
    error: `expected ${others.join(' or ')} together with ${key}`,
  });
}

/** Requires at least one of the keys. */
export function anyOf(...keys: readonly string[]): Rule {
  return z.refine((section: Keys) => keys.some((key) => isSet(section[key])), `expected one of ${keys.join(', ')}`);
}

/** A key of Prometheus that is refused with a reason, unless it is `false`. */
export function unsupported(reason: string): z.ZodOptional<z.ZodType<boolean>> {
  return z
    .any()
    .refine((value) => !isSet(value), `not supported: ${reason}`)
    .optional()
    .describe(`Not supported: ${reason}.`);
}
