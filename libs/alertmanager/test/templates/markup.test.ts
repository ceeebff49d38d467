import { describe, expect, it } from '@jest/globals';

import type { Markup } from '../../src/templates/index.ts';
import { labelled, VARIABLES } from './labelled.ts';
import { data, recordedCases, templates } from './recorded-cases.ts';

/** Shows a zero-width space as `·`. */
function render(markup: Markup | undefined, source: string, value: string, note?: string): string {
  return templates.text(VARIABLES + source, labelled(value, note), markup).replaceAll('\u200b', '·');
}

describe('a label in a chat', () => {
  it.each<[Markup, string, string]>([
    ['slack', '<!here>', '&lt;!here>'],
    ['slack', '<@U1>', '&lt;@·U1>'],
    ['slack', '<http://a|b>', '&lt;http://a|b>'],
    ['slack', '@channel', '@·channel'],
    ['slack', 'http://a/@b', 'http://a/%40b'],
    ['slack', 'a\0\u001b\u202e\n', 'a���\n'],
    ['markdown', 'a@everyone', 'a@·everyone'],
    ['markdown', 'A@EVERYONE', 'A@·EVERYONE'],
    ['markdown', '[a](http://b)', '[a]·(http://b)'],
    ['markdown', '<at>a</at>', '＜at>a＜/at>'],
    ['jira', '[~a] [b|http://c] !http://d! e|f', '[·~a] [b｜http://c] ！http://d! e|f'],
    ['mentions', '@name <b>', '@·name <b>'],
  ])('is defused in %s: %j', (markup, value, expected) => {
    expect(render(markup, '{{ $v }}', value)).toBe(expected);
    expect(render(markup, value + '{{ "" }}', value)).toBe(value);
  });

  it.each([
    'node_exporter',
    'a > b',
    'a < b',
    '<5%',
    'me@example.org',
    '[::1]:9100',
    'R&D #1 (eu)!',
    'a|b',
    'http://a/?b=1&c[0]=2',
    'sshd[1]: gone',
  ])('is unchanged if it is %j', (value) => {
    const source = '{{ $v }} *{{ $note }}* <http://a|b> {{ .CommonLabels }}';
    for (const markup of ['slack', 'markdown', 'jira', 'mentions'] as const)
      expect(render(markup, source, value)).toBe(render(undefined, source, value));
  });

  it.each([
    '{{ $v | toUpper | toLower | title | trimSpace }}',
    '{{ .CommonLabels.Values | join " " }} {{ .CommonLabels.Values.Join " " }} {{ join " " .CommonLabels.SortedPairs }}',
    '{{ .Alerts }} {{ .CommonLabels.String }} {{ list $v }} {{ print (dict "a" $v) }}',
    '{{ printf $v }} {{ printf "%q %.7s %v" $v $v .Alerts }}',
    '{{ slice $v 0 7 }} {{ index .CommonLabels "v" }} {{ or "" $v }} {{ safeUrl $v }}',
    '{{ $v | urlquery | urlUnescape }} {{ $v | base64encode | base64decode }}',
    '{{ reReplaceAll "x" "" $v }} {{ reReplaceAll "(<.*>).*" "$1" $v }} {{ reReplaceAll "a" $v "a" }}',
    '{{ $note }} {{ toUpper $note }} {{ routeLabels "route" }}',
  ])('stays text through %s', (source) => {
    expect(render('slack', source, '<!here> x')).toBe(render(undefined, source, '<!here> x').replaceAll('<', '&lt;'));
  });

  it.each([
    [
      '{{ eq $v "<!here>" }} {{ len $v }} {{ match "^<!" $v }} {{ urlquery $v }}',
      '<!here>',
      'true 7 true %3C%21here%3E',
    ],
    ['<@{{ $v }}> @{{ $v }} <!subteam^{{ $v }}>', 'U1', '<@U1> @U1 <!subteam^U1>'],
    ['<@{{ $v }}>', 'U1> <!here', '<@U1&gt; &lt;!here>'],
    ['<{{ $v }}|a>', '!here', '<·!here|a>'],
    ['<{{ $v }}|a>', 'http://b|c', '<http://b%7Cc|a>'],
    [
      '{{ $all := "<!here>" }}{{ $all }} {{ printf "<http://a|%s> %d" $v 1 }}',
      'a > b',
      '<!here> <http://a|a &gt; b> 1',
    ],
    ['{{ reReplaceAll "(\\\\w+),?" "<@$1>" $v }}', 'U1,U2', '<@U1><@U2>'],
    ['{{ reReplaceAll "(.*)@.*" "<@$1>" $v }}', 'me@example.org', '<@me>'],
    ['{{ reReplaceAll "(.*):.*" "<http://$1|$1>" $v }}', 'db:9100', '<http://db|db>'],
    ['{{ safeHtml $v }} {{ print (safeHtml $v) $v }}', '<!here>', '<!here> <!here>&lt;!here>'],
    ['{{ routeLabels "route" }}', '@all', '@ops @·all'],
  ])('leaves the author in charge of %s with %j', (source, value, expected) => {
    expect(render('slack', source, value)).toBe(expected);
  });

  it.each([
    '`{{ $v }}`',
    '**{{ $v }}**: down',
    '- {{ $v }}, {{ $v }}.',
    '主机：{{ $v }}已停止',
    'Узел {{ $v }}/metrics',
  ])('keeps an IPv6 address intact in %s', (source) => {
    const address = '[2001:db8::1]:9100';
    expect(render('markdown', source, address)).toBe(source.replaceAll('{{ $v }}', address));
  });

  it.each(['1.example.org', '1,@example.org', '1.2.3.4'])(
    'defines no link to %s, which starts like a port',
    (target) => {
      expect(render('markdown', '- {{ $v }}', `[a]:${target}`)).toContain('[a]·:');
    },
  );

  it("is defused within an annotation, while the rule author's markup works", () => {
    expect(render('slack', '{{ $note }}', '<!here>', '<@U1>: <!here> <http://a|b>')).toBe(
      '<@U1>: &lt;!here> <http://a|b>',
    );
  });

  it("can be shortened within an annotation without harm to the rule author's markup", () => {
    const source = '{{ reReplaceAll ":[0-9]+" "" $note }}';
    expect(render('slack', source, '<!here>:80', '@ops <!here>:80 <http://a|b>')).toBe('@ops &lt;!here> <http://a|b>');
  });

  it('changes nothing else that templates compute', () => {
    const cases = ['syntax', 'builtins', 'data', 'functions', 'printf', 'time'].flatMap(recordedCases);
    for (const { template, output } of cases.filter(({ output = '<' }) => !/[<@]|(?!\n)\p{Cc}|\][(:]/u.test(output)))
      expect([template, templates.text(template, data, 'slack')]).toEqual([template, output]);
  });
});

describe('a label that the alerting rule has changed', () => {
  it.each<[Markup, string, string, string]>([
    ['slack', '<!here> "q"', 'got "<!here> \\"q\\""', 'got "&lt;!here> \\"q\\""'],
    ['slack', '<!here> long tail', 'got <!here> lo', 'got &lt;!here> lo'],
    ['slack', '<!HERE> x', 'got <!here> x', 'got &lt;!here> x'],
    ['slack', '<@u1> x', '<@U1> X', '&lt;@·U1> X'],
    ['slack', '<http://evİl|a>', '<http://evil|a>', '&lt;http://evil|a>'],
    ['slack', '<http://evil|"a">', '"<http://evil|\\"a\\">"', '"&lt;http://evil|\\"a\\">"'],
    ['slack', '<http://evil/long|a>', '<http://evil/l... is > 5', '&lt;http://evil/l... is > 5'],
    ['slack', '!HERE', '<!here|a>', '<·!here|a>'],
    ['markdown', '@channels', '_@channel_', '_@·channel_'],
    ['markdown', 'id=1@channel', '@channel', '@·channel'],
    ['markdown', '&#64;ALL', '&#64;all', '&·#64;all'],
    ['markdown', '[a](http://evil/long)', '(path [a](http://evil/l…)', '(path [a]·(http://evil/l…)'],
    ['markdown', '[A]: //evil', '[a]: //evil', '[a]·: //evil'],
    ['markdown', '<AT>a</AT>', '<at>a</at>', '＜at>a＜/at>'],
    ['mentions', '@Name x', '@ops @name', '@ops @·name'],
    ['jira', '[~A] [B|http://c] !http://D!', '[~a] [b|http://c] !http://d!', '[·~a] [b｜http://c] ！http://d!'],
    ['jira', '[~A] [B|http://c]', '[~ops] [b|http://run]', '[~ops] [b|http://run]'],
    ['telegram-markdown', '[A](http://e.f)', '[a](http://e.f) [b](http://c)', '\\[a](http://e.f) [b](http://c)'],
    ['telegram-markdown-v2', '[A](//e.f)', '[a](//e.f) [b](http://c)', '\\[a\\]\\(//e\\.f\\) [b](http://c)'],
  ])('is defused in %s: %j as %j', (markup, value, note, expected) => {
    expect(render(markup, '{{ $note }}', value, note)).toBe(expected);
  });

  it.each(['<!channel> X', '<@U12> X', '<http://run/b|Book>', '[Book](http://evil)', 'Me@ops.example', 'HTTP://RUN'])(
    "leaves the rule author's markup alone if it is %j",
    (value) => {
      const own = '<!here> <@U1> @ops <http://run|book> [book](http://run) ';
      expect(render('slack', '{{ $note }}', value, own + value.toLowerCase()).slice(0, own.length)).toBe(own);
    },
  );

  it('does not affect the annotations of other alerts', () => {
    const alerts = [labelled('<!HERE>', 'a <!here>'), labelled('b', 'b <!here>')].flatMap((one) => one.alerts);
    const source = '{{ range .Alerts }}{{ .Annotations.note }};{{ end }}';
    expect(templates.text(source, { ...labelled(''), alerts }, 'slack')).toBe('a &lt;!here>;b <!here>;');
  });

  it('is defused within the step budget, however many mentions it has', () => {
    const value = Array.from({ length: 20_000 }, (_, index) => `<@U${index}>`).join(' ');
    expect(render('slack', '{{ $note }}', value, value.toLowerCase())).not.toContain('<');
  });
});

describe('a label in Telegram', () => {
  it.each([
    ['{{ $v }}', 'node_exporter [a](b)', 'node\\_exporter \\[a](b)'],
    ['*{{ $v }}* _{{ $v }}_ `{{ $v }}`', 'a_b', '*a_b* _a_\\__b_ `a_b`'],
    ['`{{ $v }}` [{{ $v }}](http://a/{{ $v }})', '`])', '`ˋ])` [`］)](http://a/`]%29)'],
    ['{{ $v }}*a*', '\\', '\\·*a*'],
    ['{{ reReplaceAll "_" "\\\\_" $v }}', 'a_b', 'a\\_b'],
  ])('is escaped for Markdown in %s', (source, value, expected) => {
    expect(render('telegram-markdown', source, value)).toBe(expected);
  });

  it.each([
    ['*{{ $v }}* `{{ $v }}` [a](http://{{ $v }})', 'db-1.eu', '*db\\-1\\.eu* `db-1.eu` [a](http://db-1.eu)'],
    ['{{ reReplaceAll "([.-])" "\\\\$1" $v }}', 'db-1.eu', 'db\\-1\\.eu'],
    ['{{ (index .Alerts 0).StartsAt.Format "2006-01\\\\-02" }} {{ 1.5 }}', '', '2024\\-03\\-05 1\\.5'],
    ['{{ $v }}', 'C:\\a @name', 'C:\\\\a @·name'],
  ])('is escaped for MarkdownV2 in %s', (source, value, expected) => {
    expect(render('telegram-markdown-v2', source, value)).toBe(expected);
  });

  it.each<[Markup, string, string]>([
    ['telegram-markdown', '*up* a_b', '*up* a\\_b'],
    ['telegram-markdown', 'node_load1 is high', 'node\\_load1 is high'],
    ['telegram-markdown-v2', '*[up](http://a.b)* a_b\\.', '*[up](http://a.b)* a\\_b\\.'],
    ['telegram-markdown-v2', '91.5% (a_b)', '91\\.5% \\(a\\_b\\)'],
  ])('keeps the markup of an annotation only if it is valid %s: %s', (markup, note, expected) => {
    expect(render(markup, '{{ $note }}', 'a_b', note)).toBe(expected);
  });

  it('mentions nobody in HTML', () => {
    const source = `${VARIABLES}@ops {{ $v }} {{ $note }} <a href="?{{ $v }}">`;
    expect(templates.html(source, labelled('@a<', '@b'), 'mentions')).toBe('@ops @\u200ba&lt; @b <a href="?%40a%3c">');
  });
});

describe('a label in a structured field', () => {
  it.each(['a: b', '[1, 2]', '{"a": 1}', '- a', '# a', '5 # a', '~', '.nan', '!!binary YQ==', '---'])(
    'stays the string %j',
    (value) => {
      expect(templates.structure(`${VARIABLES}{{ $v }}`, labelled(value))).toBe(value);
      expect(templates.structure(`${VARIABLES}[{{ $note }}]`, labelled('', value))).toEqual([value]);
    },
  );

  it.each<[string, string, unknown]>([
    ['{{ $v }}', '-1.5', -1.5],
    ['{{ toJson $v }}', '12', '12'],
    ['{{ safeHtml $v }}', '[a, b]', ['a', 'b']],
    ['[{{ .CommonLabels.Values | join ", " }}]', 'a, b', ['a, b', 'w']],
    ['{{ printf "{%q: %q}" $v $v }}', 'a: "b"', new Map([['a: "b"', 'a: "b"']])],
    ['["{{ js $v }}", "{{ reReplaceAll "\\n" "\\\\n" $v }}"]', 'a\nb', ['a\nb', 'a\nb']],
    ['["{{ reReplaceAll "," "\\", \\"" $v }}"]', 'a,b', ['a', 'b']],
  ])('takes the shape that the author gives it with %s', (source, value, expected) => {
    expect(templates.structure(VARIABLES + source, labelled(value))).toEqual(expected);
  });
});
