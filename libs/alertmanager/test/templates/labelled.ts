import * as fc from 'fast-check';

import type { TemplateData } from '../../src/templates/index.ts';
import { data } from './recorded-cases.ts';

/** One alert with the labels `v` and `w` and the annotation `note`. */
export function labelled(v: string, note = `is ${v}`, w = 'w'): TemplateData {
  const labels = new Map(Object.entries({ v, w }));
  const annotations = new Map([['note', note]]);
  const alerts = data.alerts.slice(0, 1).map((alert) => ({ ...alert, labels, annotations }));
  return {
    ...data,
    alerts,
    groupLabels: labels,
    commonLabels: labels,
    commonAnnotations: annotations,
    routeLabels: new Map([['route', `@ops ${v}`]]),
  };
}

/** Declares `$v`, `$w` and `$note`. */
export const VARIABLES = '{{ $v := .CommonLabels.v }}{{ $w := .CommonLabels.w }}{{ $note := .CommonAnnotations.note }}';

/** Texts made of punctuation, white space and the given pieces. */
export function hostile(...pieces: string[]): fc.Arbitrary<string> {
  const character = fc.constantFrom(...Array.from('!"#$%&\'()*+,-./:;<=>?@[\\]_`{|}~ \na'));
  return fc.string({ unit: fc.oneof(character, fc.constantFrom(...pieces)), minLength: 1, maxLength: 8 });
}
