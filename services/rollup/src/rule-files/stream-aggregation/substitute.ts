import { type Problem } from '@tandem/alertmanager/go-yaml';

type Substituted =
  { readonly ok: true; readonly text: string } | { readonly ok: false; readonly problems: readonly Problem[] };

/** Expands `%{NAME}` from the environment, as VictoriaMetrics does in all its files. */
export function substitute(text: string, env: Readonly<Record<string, string | undefined>>): Substituted {
  const problems: Problem[] = [];
  const substituted = text.replaceAll(/%\{([\w.]+)\}/gu, (_, name: string, at: number) => {
    const value = env[name];
    if (value !== undefined) return value;
    const before = text.slice(0, at).split('\n');
    const column = (before.at(-1)?.length ?? 0) + 1;
    problems.push({ line: before.length, column, message: `there is no variable ${name} in the environment` });
    return '';
  });
  return problems.length === 0 ? { ok: true, text: substituted } : { ok: false, problems };
}
