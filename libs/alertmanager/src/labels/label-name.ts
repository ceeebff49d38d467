/**
 * Selects the syntax of matchers and label names. `default` tries both parsers and prefers the classic result.
 * `classic` and `utf8-strict` match Alertmanager's feature flags `classic-mode` and `utf8-strict-mode`.
 */
export type MatcherMode = 'default' | 'classic' | 'utf8-strict';

const CLASSIC = /^[A-Za-z_]\w*$/;

/** Checks for a pre-UTF-8 label name, which `match`, `match_re` and `*_match(_re)` require in every mode. */
export function isClassicLabelName(name: string): boolean {
  return CLASSIC.test(name);
}

/** Accepts any non-empty Unicode string, or only classic names in classic mode. */
export function isLabelName(name: string, mode: MatcherMode): boolean {
  return mode === 'classic' ? isClassicLabelName(name) : name !== '' && !/\p{Cs}/u.test(name);
}
