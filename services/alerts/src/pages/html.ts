const ESCAPES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Trusted markup, as opposed to text that needs escaping. */
export class Html {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Strings and numbers are escaped, markup is kept, and `undefined` renders as nothing. */
type HtmlValue = string | number | Html | readonly Html[] | undefined;

/** A template tag that escapes its values for use in text and in double-quoted attributes. */
export function html(strings: TemplateStringsArray, ...values: readonly HtmlValue[]): Html {
  let text = strings[0] ?? '';
  for (const [index, value] of values.entries()) text += `${render(value)}${strings[index + 1] ?? ''}`;
  return new Html(text);
}

function render(value: HtmlValue): string {
  if (value === undefined) return '';
  if (value instanceof Html) return value.text;
  if (typeof value === 'object') return value.map(({ text }) => text).join('');
  return String(value).replaceAll(/[&<>"']/gu, (character) => ESCAPES[character] ?? character);
}

/** Links to an untrusted URL. Anything other than HTTP or HTTPS is rendered as plain text. */
export function webLink(address: string, caption: string): Html {
  if (!/^https?:\/\//iu.test(address)) return html`<span>${caption}</span>`;
  return html`<a href="${address}" rel="noopener noreferrer nofollow">${caption}</a>`;
}

/** `1 alert`, `2 alerts`. */
export function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

const UNITS: readonly (readonly [ms: number, caption: string])[] = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
];

/** Renders an API timestamp to the second, followed by its distance from now. */
export function timestamp(time: string, nowMs: number): Html {
  const distanceMs = Date.parse(time) - nowMs;
  const distance = formatSpan(Math.abs(distanceMs));
  const caption = time.replace('T', ' ').replace(/(?:\.\d+)?Z$/u, ' UTC');
  return html`<time datetime="${time}">${caption}</time> (${distanceMs > 0 ? `in ${distance}` : `${distance} ago`})`;
}

/** Formats a duration in its two largest units, such as `2 d 4 h` or `35 s`. */
function formatSpan(ms: number): string {
  const first = UNITS.findIndex(([unit]) => ms >= unit);
  if (first === -1) return '0 s';
  let remainingMs = ms;
  const parts = UNITS.slice(first, first + 2).flatMap(([unit, caption]) => {
    const count = Math.floor(remainingMs / unit);
    remainingMs %= unit;
    return count === 0 ? [] : [`${count} ${caption}`];
  });
  return parts.join(' ');
}
