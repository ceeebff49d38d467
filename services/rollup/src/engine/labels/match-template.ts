import { type compilePattern } from '@tandem/prometheus/series';

/** A compiled regular expression. */
export type Pattern = Extract<ReturnType<typeof compilePattern>, { readonly ok: true }>['value'];
export type Match = ReturnType<Pattern['matcher']>;

/** Returns a function that expands `$1` and `${name}` in a template like Go does. `$$` is a literal dollar sign. */
export function templatesOf(pattern: Pattern): (template: string, match: Match) => string {
  const names = new Map(Object.entries(pattern.namedGroups()));
  const groups = pattern.groupCount();
  return (template, match) =>
    expand(template, (name) => {
      const group = /^\d+$/u.test(name) ? Number(name) : (names.get(name) ?? NaN);
      return group <= groups ? (match.group(group) ?? '') : '';
    });
}

/** `$name` matches the longest possible name. */
function expand(template: string, valueOf: (group: string) => string): string {
  return template.replaceAll(/\$(?:\$|(?<name>\w+)|\{(?<braced>\w+)\})/gu, (found, ...rest) => {
    const { name, braced } = rest.at(-1) as Readonly<Record<string, string | undefined>>;
    const group = name ?? braced;
    return group === undefined ? found.slice(1) : valueOf(group);
  });
}
