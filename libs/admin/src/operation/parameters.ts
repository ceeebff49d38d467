/** The kinds of value, each with the type that an operation gets. Durations are in ms, times in Unix ms. */
export interface Kinds {
  readonly text: string;
  readonly duration: number;
  readonly time: number;
  readonly count: number;
  readonly size: number;
  readonly tenant: string;
  readonly switch: boolean;
}

export interface Parameter<Value = unknown> {
  /** As the help shows it: `--since <duration>`, `--force`, `<cluster>`, `[name]` or `<files...>`. */
  readonly form: string;
  readonly about: string;
  readonly kind: keyof Kinds;
  /** The default, as a user would write it. */
  readonly fallback?: string | undefined;
  /** The only texts that it accepts. */
  readonly choices?: readonly string[];
  /** Texts that the help and the completion offer, while the operation checks the value itself. */
  readonly offers?: readonly string[] | undefined;
  /** The help of `--no-name`, if a switch has that form too. */
  readonly aboutOff?: string;
  readonly isList?: boolean;
  readonly isRequired?: boolean;
  /** Only the compiler uses this. */
  readonly value?: [Value];
}

export type Parameters = Readonly<Record<string, Parameter>>;

/** What an operation gets for its parameters. Times that count back do so from `nowMs`. */
export type Arguments<Declared extends Parameters> = {
  readonly [Key in keyof Declared]: Declared[Key] extends Parameter<infer Value> ? Value : never;
} & { readonly nowMs: number };

type Given<Form, Fallback, Value> = Form extends `<${string}`
  ? Value
  : Fallback extends string
    ? Value
    : Value | undefined;

function ofKind<Kind extends keyof Kinds>(kind: Kind) {
  return <Form extends string, Fallback extends string | undefined = undefined>(
    form: Form,
    about: string,
    fallback?: Fallback,
  ): Parameter<Given<Form, Fallback, Kinds[Kind]>> => ({
    form,
    about,
    kind,
    fallback,
    isRequired: form.startsWith('<'),
  });
}

/** Declares parameters. A value is undefined if it is not given, unless it has a default or is required. */
export const takes = {
  text: ofKind('text'),
  duration: ofKind('duration'),
  /** A duration before now, `now`, RFC 3339 or Unix seconds. */
  time: ofKind('time'),
  /** A positive integer. */
  count: ofKind('count'),
  /** Bytes, written as in `2GiB`. */
  size: ofKind('size'),
  tenant: ofKind('tenant'),
  switch: (form: string, about: string): Parameter<boolean> => ({ form, about, kind: 'switch', fallback: 'false' }),
  onOrOff: (form: string, about: string, aboutOff: string): Parameter<boolean | undefined> => ({
    form,
    about,
    aboutOff,
    kind: 'switch',
  }),
  /** The first choice is the default. */
  choice: <const Choice extends string>(
    form: string,
    about: string,
    choices: readonly [Choice, ...Choice[]],
  ): Parameter<Choice> => ({ form, about, kind: 'text', choices, fallback: choices[0] }),
  /** A flag that may be repeated, or all remaining operands. */
  list: (form: string, about: string, offers?: readonly string[]): Parameter<readonly string[]> => ({
    form,
    about,
    offers,
    kind: 'text',
    isList: true,
    isRequired: form.startsWith('<'),
  }),
};

/** Makes a flag mandatory. */
export function required<Value>(parameter: Parameter<Value | undefined>): Parameter<Value> {
  return { ...parameter, isRequired: true } as Parameter<Value>;
}

export function isOperand({ form }: Parameter): boolean {
  return !form.startsWith('--');
}

/** Returns the name that it has in a route, such as `dry-run` or `cluster`. */
export function nameOf({ form }: Parameter): string {
  return form.replace(/^(?:--|[<[])/u, '').replace(/(?:\.\.\.)?[ >\]].*$/u, '');
}
