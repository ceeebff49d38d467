import type { Finding } from '@tandem/api/common';

/** @param link the page of the console that shows more */
export function failing(problem: string, remedy: string, link = '#/system'): Finding {
  return { health: 'failing', problem, remedy, link };
}

/** @param link the page of the console that shows more */
export function warning(problem: string, remedy: string, link = '#/system'): Finding {
  return { health: 'warning', problem, remedy, link };
}

export function withoutLink({ link: _page, ...finding }: Finding): Omit<Finding, 'link'> {
  return finding;
}

export function distinct(findings: readonly Finding[]): readonly Finding[] {
  return [...new Map(findings.map((finding) => [finding.problem, finding])).values()];
}

/** Findings of one health keep their order. */
export function worstFirst(findings: readonly Finding[]): readonly Finding[] {
  return findings.toSorted((a, b) => Number(b.health === 'failing') - Number(a.health === 'failing'));
}
