import type { Matcher } from '@tandem/prometheus/series';

type MatcherText = Pick<Matcher, 'name' | 'type' | 'value'>;

export function labelNameText(name: string): string {
  return /^[A-Za-z_]\w*$/u.test(name) ? name : JSON.stringify(name);
}

export function matcherText({ name, type, value }: MatcherText): string {
  return `${labelNameText(name)}${type}${JSON.stringify(value)}`;
}

export function selectorText(matchers: readonly MatcherText[]): string {
  return `{${matchers.map(matcherText).join(',')}}`;
}
