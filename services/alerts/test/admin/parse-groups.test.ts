import { expect, test } from '@jest/globals';

import { parseGroups } from '../../src/admin/client/parse-groups.ts';

const { signal } = new AbortController();

test.each(['plain', '}]{[', 'a "quote"', 'ends in \\', '\\"}', ''])(
  'parses groups with the value %j',
  async (value) => {
    const alert = (name: string): object => ({ labels: { name, [value]: value }, receivers: [{ name: value }] });
    const groups = [
      { alerts: [alert('a'), alert('b')], labels: { value }, receiver: { name: value } },
      { labels: {}, alerts: [alert('c')] },
    ];
    expect(await parseGroups(JSON.stringify(groups), signal)).toEqual(groups);
    expect(await parseGroups(JSON.stringify(groups, undefined, 2), signal)).toEqual(groups);
  },
);

test.each(['', '<html>', '[{"alerts":[{"labels":{"a":"b'])('refuses %j', async (text) => {
  await expect(parseGroups(text, signal)).rejects.toHaveProperty('name', 'SyntaxError');
});
