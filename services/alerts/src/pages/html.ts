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
export type HtmlValue = string | number | Html | readonly Html[] | undefined;

/** A template tag that escapes its values for use in text and in double-quoted attributes. */
export function html(strings: TemplateStringsArray, ...values: readonly HtmlValue[]): Html {
  let text = strings[0] ?? '';
  for (const [index, value] of values.entries()) text += `${written(value)}${strings[index + 1] ?? ''}`;
  return new Html(text);
}

function written(value: HtmlValue): string {
  if (value === undefined) return '';
  if (value instanceof Html) return value.text;
  if (typeof value === 'object') return value.map(({ text }) => text).join('');
  return String(value).replaceAll(/[&<>"']/gu, (character) => ESCAPES[character] ?? character);
}

/** Links to an untrusted URL. Anything other than HTTP or HTTPS is rendered as plain text. */
export function webLink(address: string, said: string): Html {
  if (!/^https?:\/\//iu.test(address)) return html`<span>${said}</span>`;
  return html`<a href="${address}" rel="noopener noreferrer nofollow">${said}</a>`;
}
