import type { Finding } from '@tandem/api/common';

/** @param link the page of the console that shows more */
export function failing(problem: string, remedy: string, link = '#/system'): Finding {
  return { health: 'failing', problem, remedy, link };
}

/** @param link the page of the console that shows more */
export function warning(problem: string, remedy: string, link = '#/system'): Finding {
  return { health: 'warning', problem, remedy, link };
}

/** Also leaves out `isLimited`, which only decides the order. */
export function withoutLink({ link: _page, isLimited: _rank, ...finding }: Finding): Omit<Finding, 'link'> {
  return finding;
}

export function distinct(findings: readonly Finding[]): readonly Finding[] {
  return [...new Map(findings.map((finding) => [finding.problem, finding])).values()];
}

/** Findings of equal harm keep their order, in which causes come before their effects. */
export function worstFirst(findings: readonly Finding[]): readonly Finding[] {
  return findings.toSorted((a, b) => rankOf(a) - rankOf(b));
}

function rankOf({ health, isLimited = false }: Finding): number {
  return (health === 'failing' ? 0 : 2) + Number(isLimited);
}
