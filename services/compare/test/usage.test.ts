import { expect, test } from '@jest/globals';

import { runCompare } from '../src/commands/compare.ts';

type Flags = Parameters<typeof runCompare>[0];

const NOW_MS = 1e12;
const DEFAULTS: Flags = {
  servers: [],
  match: [],
  queries: [],
  ignoredLabels: [],
  externalLabels: [],
  httpFiles: [],
  tenants: [],
  series: 1,
  seed: 1,
  fromMs: NOW_MS - 60_000,
  toMs: NOW_MS,
  nowMs: NOW_MS,
};

test.each<readonly [string, Partial<Flags>]>([
  ['at least two servers', {}],
  ['server 1: expected an http or https URL', { servers: ['store:8428'] }],
  ['before /api/v1/query', { servers: ['http://127.0.0.1:1/api/v1/write'] }],
  ['the same server and tenant', { servers: ['a=http://127.0.0.1:1', 'b=http://localhost:1/prometheus/'] }],
  [
    'the same server and tenant',
    { servers: ['a=http://ann:x@127.0.0.1:1', 'b=http://bob:y@127.0.0.1:1'], tenants: ['prod'] },
  ],
  ['no server is called c', { tenants: ['c=prod'] }],
  ['one value for each server', { tenants: ['prod', 'trial'] }],
  ['before --to', { fromMs: NOW_MS }],
  ['at most 24h', { fromMs: 0 }],
  ['not in the future', { toMs: NOW_MS + 1 }],
  ['--match:', { match: ['up{'] }],
  ['expected name=value', { externalLabels: ['cluster'] }],
])('a wrong command line is refused with "%s"', async (words, flags) => {
  await expect(runCompare({ ...DEFAULTS, ...flags }, { version: 'test' })).rejects.toMatchObject({
    exitCode: 2,
    message: expect.stringContaining(words),
  });
});
