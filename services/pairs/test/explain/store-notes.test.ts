import { expect, test } from '@jest/globals';
import { forwardSection } from '@tandem/forward/config';

import { storeNotes } from '../../src/explain/store-notes.ts';

const dropping = (label: string, regex: string): object => ({
  write_relabel_configs: [{ action: 'drop', source_labels: [label], regex }],
});

test.each([
  [{}, undefined],
  [dropping('queue', 'other'), undefined],
  [dropping('queue', 'mail'), 'does not get this series: its write_relabel_configs drop it'],
  [
    { ...dropping('team', 'shop'), tenant_label: 'team' },
    'does not get this series: its write_relabel_configs drop it',
  ],
  [
    { write_relabel_configs: [{ action: 'labeldrop', regex: 'queue' }] },
    'gets this series relabeled, as length{cluster="eu"}',
  ],
  [{ tenants: ['shop'] }, undefined],
  [{ tenants: ['bank'] }, 'does not get this series: its tenants do not include shop'],
])('a store with %j: %s', (settings, note) => {
  const { targets } = forwardSection.parse({ targets: [{ name: 'main', url: 'http://store.example/', ...settings }] });
  const notes = storeNotes('shop', 'length{cluster="eu", queue="mail"}', targets);
  expect(notes).toEqual(note === undefined ? [] : [`the store main ${note}`]);
});
