import { runInNewContext } from 'node:vm';

import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import MarkdownIt from 'markdown-it';
import { type DefaultTreeAdapterMap, parse } from 'parse5';

import { hostile, labelled, VARIABLES } from './labelled.ts';
import { templates } from './recorded-cases.ts';

const RUNS = { numRuns: 300 };

/** The elements, comments and attribute names that a browser finds, and the schemes that run code. */
function skeleton(node: DefaultTreeAdapterMap['node']): unknown[] {
  if (node.nodeName === '#text') return [];
  const attributes = 'attrs' in node ? node.attrs : [];
  const runs = attributes.some(
    ({ name, value }) => /href|src/.test(name) && /^(javascript|data):/.test(URL.parse(value)?.href ?? ''),
  );
  return [
    [
      node.nodeName,
      attributes.map(({ name }) => name),
      runs,
      'childNodes' in node ? node.childNodes.flatMap(skeleton) : [],
    ],
  ];
}

describe('hostile labels in HTML', () => {
  const label = hostile(
    '<script>',
    '</script>',
    '</title>',
    '</style>',
    '</textarea>',
    '<!--',
    '-->',
    ' onload=',
    'javascript:',
    'data:',
    '\0',
    '\u2028',
    '${',
    '<b>',
  );

  it('add no element, attribute or script URL', async () => {
    const page =
      VARIABLES +
      `<title>§</title><style>p { color: §; font: "§"; background: url(§) }</style><p>§<§<!-- § -->
      <a href="§" title='§' id=§ style="color: §" onclick="f(§, '§')">§</a><img src=§ srcset="§"><a href="/?§"></a>
      <textarea>§</textarea><script>f(§, "§", /§/)</script><hr>`.replaceAll('§', '{{ $v }}');
    const render = (value: string): unknown => skeleton(parse(templates.html(page, labelled(value))));
    const harmless = render('a');
    await fc.assert(
      fc.property(label, (value) => expect(render(value)).toEqual(harmless)),
      RUNS,
    );
  });

  it('reach a script as the strings they are', async () => {
    const script = `${VARIABLES}<script>[{{ $v }}, "{{ $v }}", \`{{ $v }}\`].join("")</script>`;
    await fc.assert(
      fc.property(label, (value) => {
        const code = templates.html(script, labelled(value)).slice('<script>'.length, -'</script>'.length);
        expect(runInNewContext(code)).toBe(value.repeat(3));
      }),
    );
  });
});

describe('hostile labels in chats', () => {
  const label = hostile(
    '<!here>',
    '!here>',
    '<@U1>',
    '@channel',
    'everyone',
    'http://evil.test',
    '<http://evil.test|a>',
    '[a]',
    '(//evil.test)',
    '\n\n[a]: //evil.test\n\n',
    '<at>',
    '&#64;',
  );
  const source = `${VARIABLES}{{ $v }}{{ $w }} {{ $note }} [{{ .CommonLabels.Values | join "" | toLower }}] {{ printf "%q" $w }}`;
  const markdown = new MarkdownIt({ html: true });

  it.each(['slack', 'markdown'] as const)('make no link, tag or mention in %s, alone or together', async (markup) => {
    await fc.assert(
      fc.property(label, label, (v, w) => {
        const text = templates.text(source, labelled(v, undefined, w), markup);
        const html = markdown.render(text);
        expect(html).not.toMatch(/<(a|at|img)\b/);
        expect(html).not.toMatch(/\B@channel|@everyone/);
        expect(text).not.toMatch(/<[!@#a-z]|<[^<|]+\|[^>]+>/);
      }),
      RUNS,
    );
  });

  it.each(['slack', 'markdown'] as const)(
    'make no link or mention in %s after a rule has changed them',
    async (markup) => {
      const change = fc.oneof(
        fc.constantFrom<(value: string) => string>(JSON.stringify, (value) => value.toUpperCase()),
        fc.nat(40).map((length) => (value: string) => `${value.slice(0, length)}...`),
      );
      await fc.assert(
        fc.property(label, change, (value, changed) => {
          const text = templates.text(`${VARIABLES}{{ $note }}`, labelled(value, `(is ${changed(value)})`), markup);
          expect(markdown.render(text)).not.toMatch(/<(a|at|img)\b|\B@channel|@everyone/i);
          expect(text).not.toMatch(/<[!@#a-z]/i);
        }),
        RUNS,
      );
    },
  );

  it("leave no reserved character unescaped in Telegram's MarkdownV2", async () => {
    const message = `${VARIABLES}*{{ $v }}* {{ $w }}{{ $note }} \`{{ $v }}\` [{{ $w }}](http://a/{{ $v }})`;
    const text = /[^_*[\]()~`>#+=|{}.!\\-]*/.source;
    const expected = new RegExp(`^\\*${text}\\*${text}\`[^\`\\\\]*\` \\[${text}\\]\\([^)\\\\]*\\)$`);
    await fc.assert(
      fc.property(label, label, (v, w) => {
        expect(
          templates.text(message, labelled(v, undefined, w), 'telegram-markdown-v2').replace(/\\[ -~]/g, 'x'),
        ).toMatch(expected);
      }),
      RUNS,
    );
  });
});

describe('hostile labels in structured fields', () => {
  it('never change the shape or a neighbour', async () => {
    const label = hostile(': ', '- ', '\nfixed: 2', '", "fixed": "', '[1]', '{a: b}', ' #', '.nan', '---');
    const sources = ['fixed: 1\nv: {{ $v }}', '{"fixed": 1, "v": "{{ $v }}"}', '{fixed: 1, v: {{ printf "%q" $v }} }'];
    await fc.assert(
      fc.property(
        label.filter((value) => value.trim() !== ''),
        fc.constantFrom(...sources),
        (value, source) => {
          expect(templates.structure(VARIABLES + source, labelled(value))).toEqual(
            new Map(Object.entries({ fixed: 1n, v: expect.any(String) })),
          );
        },
      ),
      RUNS,
    );
  });
});
