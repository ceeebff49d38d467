import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { previewReceiver } from '../../../src/receivers/index.ts';
import { configOf, flushedAlert, notification, RENDER_CONTEXT } from '../fixtures.ts';
import { PARSERS } from './parse-modes.ts';

function render(settings: object, value: string, note: string): { parse_mode?: string; text: string } {
  const receivers = [{ name: 'ops', telegram_configs: [{ bot_token: 't', chat_id: 1, ...settings }] }];
  const own = {
    annotations: new Map([['run_book', note]]),
    generatorUrl: 'http://p.example/graph?g0.expr=a_b+%3E+(1)',
  };
  const alerts = [false, true].map((resolved) => flushedAlert({ alertname: 'A', a_b: value }, { ...own, resolved }));
  const [preview] = configOf(JSON.stringify({ route: { receiver: 'ops' }, receivers })).receivers.flatMap((receiver) =>
    previewReceiver(receiver, notification({ alerts }), RENDER_CONTEXT),
  );
  if (!preview?.message.ok) throw new Error(JSON.stringify(preview));
  return preview.message.value as { text: string };
}

const signs = Array.from('_*[]()~`>#+-=|{}.!\\<&@" \nab');
const text = fc.string({
  unit: fc.constantFrom(...signs, '__', '||', '```', '*a*', '_a_', '`a`', '\n>', '[a](http://b.c)'),
  maxLength: 7,
});

describe.each(Object.entries(PARSERS))("Telegram's default message in %s", (mode, parse) => {
  it.each([
    {},
    { message: '{{ template "__subject" . }} {{ template "__alertmanagerURL" . }}' },
    { message: '{{ template "__text_alert_list_markdown" .Alerts }}' },
  ])('shows the same as in plain text (%#)', (settings) => {
    const values = ['db-1.eu:9100 (a_b)', '> 91.5% [full]!'] as const;
    const message = render({ ...settings, parse_mode: mode }, ...values);
    expect(message.parse_mode).toBe(mode);
    const plain = render({ ...settings, parse_mode: '' }, ...values).text;
    // In the legacy mode, brackets in an annotation are the author's markup.
    expect(parse(message.text)).toBe(mode === 'Markdown' ? plain.replaceAll('[full]', 'full') : plain);
  });

  it('is valid whatever the labels and annotations hold', async () => {
    await fc.assert(
      fc.property(text, text, text, (value, before, after) => {
        for (const note of [before, before + value + after, value]) {
          const message = render({ parse_mode: mode }, value, note);
          expect(message.parse_mode).toBe(mode);
          expect(parse(message.text)).toContain('Alerts Resolved:');
        }
      }),
      { numRuns: 100 },
    );
  });

  it('is valid or plain wherever the limit cuts it', () => {
    for (let shift = 0; shift < 4; shift++) {
      const message = render({ parse_mode: mode }, 'a'.repeat(shift) + '_.'.repeat(3000), '');
      expect(message.parse_mode === undefined ? message.text : parse(message.text)).toContain('_._.');
    }
  });
});
