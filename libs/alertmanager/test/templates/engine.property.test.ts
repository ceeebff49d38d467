import { Buffer } from 'node:buffer';

import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { attempt, data, recordedCases, templates } from './recorded-cases.ts';

it('gives the same text or the same TemplateError each time, even for a damaged template', async () => {
  const sources = ['syntax', 'builtins', 'functions', 'printf', 'time']
    .flatMap(recordedCases)
    .map(({ template }) => template);
  const source = fc.constantFrom(...sources);
  await fc.assert(
    fc.property(source, source, fc.nat(8), fc.nat(8), (first, second, end, start) => {
      const spliced = [...first.split(' ').slice(0, end), ...second.split(' ').slice(start)].join(' ');
      const render = (): string => String(attempt(() => templates.text(spliced, data)));
      expect(render()).toBe(render());
    }),
    { numRuns: 500 },
  );
});

it('cuts a string at any byte without losing any', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), fc.nat(), (receiver, seed) => {
      const at = seed % (Buffer.byteLength(receiver) + 1);
      const source = `{{ $head := slice .Receiver 0 ${at} }}{{ len $head }} {{ $head }}{{ slice .Receiver ${at} }}`;
      expect(templates.text(source, { ...data, receiver })).toBe(`${at} ${receiver}`);
    }),
  );
});
