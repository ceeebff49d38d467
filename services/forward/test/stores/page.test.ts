import { readFileSync } from 'node:fs';

import { describe, expect, it } from '@jest/globals';
import { formatProblem, parseConfig, section } from '@tandem/runtime/config';

import { ageLimitOf } from '../../src/config/age-limits.ts';
import { forwardSection } from '../../src/config/index.ts';
import type { Meaning } from '../../src/stores/answers.ts';
import { REAL_ANSWERS, type RealAnswer } from './real-answers.ts';

function sectionOf(page: string, store: string): string {
  const text = readFileSync(new URL(`../../../../docs/${page}`, import.meta.url), 'utf8');
  return text.split(/^## /mu).find((part) => part.startsWith(`${store}\n`)) ?? '';
}

const ACTIONS: Readonly<Record<Meaning, string>> = {
  'rest-stored': 'counts',
  'samples-stored': 'goes on',
  'nothing-stored': 'searches',
  'too-large': 'shrinks',
  throttled: 'waits',
  broken: 'broken',
};
const STORED = { nothing: 'nothing', rest: 'the rest', samples: 'all samples', unknown: 'unknown' };

function actionOn({ meaning, status, protocol, headers }: RealAnswer): string {
  if (meaning !== undefined) return ACTIONS[meaning];
  if (status >= 300) return status === 413 ? 'shrinks' : 'waits';
  if (headers?.['content-type']?.startsWith('text/html') === true) return 'broken';
  return protocol === 'v2' ? 'sends 1.0' : 'goes on';
}

it.each([
  ['Azure', 20],
  ['Amazon', 60],
  ['Mimir', undefined],
])('the entry for %s in the manual has an age limit of %s minutes', (store, minutes) => {
  const [, text = ''] = /^```yaml\n([^`]+)```/mu.exec(sectionOf('samples/stores.md', store)) ?? [];
  const parsed = parseConfig(section({ forward: forwardSection }), { text, file: 'tandem.yaml', argv: [], env: {} });
  const limits = parsed.ok && parsed.config.forward.targets.map((target) => ageLimitOf(target)?.maxAgeMs);
  expect(limits).toEqual([minutes && minutes * 60_000]);
});

describe.each([...new Set(REAL_ANSWERS.map(({ store }) => store))])('the manual on %s', (store) => {
  it('has entries that are valid', () => {
    const schema = section({ forward: forwardSection });
    const entries = Array.from(
      sectionOf('samples/stores.md', store).matchAll(/^```yaml\n([^`]+)```/gmu),
      ([, yaml = '']) => yaml,
    );
    const problems = entries.flatMap((yaml) => {
      const parsed = parseConfig(schema, { text: yaml, file: 'tandem.yaml', argv: [], env: {} });
      return parsed.ok ? [] : parsed.problems.map(formatProblem);
    });

    expect(entries).not.toEqual([]);
    expect(problems).toEqual([]);
  });

  it('lists its real answers', () => {
    // An empty request loses no samples, so the page leaves it out.
    const answers = REAL_ANSWERS.filter((row) => row.store === store && row.situation !== 'empty request');
    const rows = sectionOf('reference/store-answers.md', store)
      .split('\n')
      .filter((line) => line.startsWith('|'))
      .slice(2)
      .map((line) => line.split('|').map((cell) => cell.trim()));

    expect(rows.map(([, situation, status, , ...rest]) => [situation, status, ...rest.slice(0, -1)])).toEqual(
      answers.map((row) => [
        `${row.protocol === 'v2' ? '2.0: ' : ''}${row.situation}`,
        String(row.status),
        STORED[row.stored],
        actionOn(row),
        row.how,
      ]),
    );
    expect(answers.map((row) => row.text)).toEqual(
      rows.map((cells) => expect.stringContaining(cells[3]?.slice(1, -1) ?? '')),
    );
  });
});
