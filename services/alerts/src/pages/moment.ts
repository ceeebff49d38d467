import { html, type Html } from './html.ts';

const UNITS: readonly (readonly [ms: number, said: string])[] = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
];

/** Renders an API timestamp to the second, followed by its distance from now. */
export function moment(time: string, nowMs: number): Html {
  const distanceMs = Date.parse(time) - nowMs;
  const far = span(Math.abs(distanceMs));
  const said = time.replace('T', ' ').replace(/(?:\.\d+)?Z$/u, ' UTC');
  return html`<time datetime="${time}">${said}</time> (${distanceMs > 0 ? `in ${far}` : `${far} ago`})`;
}

/** Formats a duration in its two largest units, such as `2 d 4 h` or `35 s`. */
function span(ms: number): string {
  const first = UNITS.findIndex(([unit]) => ms >= unit);
  if (first === -1) return '0 s';
  let left = ms;
  const parts = UNITS.slice(first, first + 2).flatMap(([unit, said]) => {
    const count = Math.floor(left / unit);
    left %= unit;
    return count === 0 ? [] : [`${count} ${said}`];
  });
  return parts.join(' ');
}
