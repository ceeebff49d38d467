import { type compilePattern } from '@tandem/prometheus/series';

/** A compiled regular expression, and one place where it matches. */
export type Pattern = Extract<ReturnType<typeof compilePattern>, { readonly ok: true }>['value'];
export type Match = ReturnType<Pattern['matcher']>;

/** Puts what the groups of an expression have matched into templates, as Go does: `$1`, `${name}`; `$$` is a dollar. */
export function templatesOf(pattern: Pattern): (template: string, match: Match) => string {
  const names = new Map(Object.entries(pattern.namedGroups()));
  const groups = pattern.groupCount();
  return (template, match) =>
    expand(template, (name) => {
      const group = /^\d+$/u.test(name) ? Number(name) : (names.get(name) ?? NaN);
      return group <= groups ? (match.group(group) ?? '') : '';
    });
}

/** `$name` is as long as it can be. */
function expand(template: string, valueOf: (group: string) => string): string {
  return template.replaceAll(/\$(?:\$|(?<name>\w+)|\{(?<braced>\w+)\})/gu, (found, ...rest) => {
    const { name, braced } = rest.at(-1) as Readonly<Record<string, string | undefined>>;
    const group = name ?? braced;
    return group === undefined ? found.slice(1) : valueOf(group);
  });
}
