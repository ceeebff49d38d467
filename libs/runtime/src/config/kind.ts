import { z } from 'zod';

/** Describes a custom value type beyond its zod type. */
export interface ValueKind {
  /** The type's name in the reference, such as `duration` or `size`. */
  readonly name: string;
  readonly secret: boolean;
  /** Formats a compiled value in the file's notation. */
  readonly format: (value: unknown) => string | number;
}

export const KINDS: z.core.$ZodRegistry<ValueKind> = z.registry<ValueKind>();

/** Marks keys that name a secret's file. For `password_file`, `of` is `password`. */
export const SECRET_FILES: z.core.$ZodRegistry<{ readonly of: string }> = z.registry<{ readonly of: string }>();

/** Marks keys whose value is a file path. */
export const FILE_PATHS: z.core.$ZodRegistry<{ readonly isPath: true }> = z.registry<{ readonly isPath: true }>();

/** Marks zod issues whose message follows "expected", so that the actual value gets appended. */
export const EXPECTATION = 'expectation';

/** Converts between the written and the compiled form of a value. */
export interface Reader<Input, Output> {
  readonly name: string;
  readonly secret?: boolean;
  /** The text after "expected" in error messages, like `a duration such as 30s`. */
  readonly expected: string;
  /** Returns `undefined` for invalid input. The input is unvalidated and may have any type. */
  readonly read: (value: Input | undefined) => Output | undefined;
  readonly format: (value: Output) => string | number;
}

/** Builds a schema that compiles a value from the file, a flag or the environment. */
export function compiledSchema<Input, Output>(reader: Reader<Input, Output>): z.ZodType<Output, Input> {
  const schema = z.custom<Input>().transform((value, context): Output => {
    const output = reader.read(value);
    if (output !== undefined) return output;
    context.issues.push({
      code: 'custom',
      message: reader.expected,
      input: value,
      params: { [EXPECTATION]: true },
    });
    return z.NEVER;
  });
  KINDS.add(schema, {
    name: reader.name,
    secret: reader.secret ?? false,
    format: (value) => reader.format(value as Output),
  });
  return schema;
}
