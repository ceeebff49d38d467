import { expect, it } from '@jest/globals';
import { MAX_PROGRESS_LENGTH } from '@tandem/log';

import { decodeLanes, encodeLanes, type LaneNote } from '../../src/queue/lane-note.ts';
import { Progress } from '../../src/queue/progress.ts';

const main = { position: 90, progress: new Progress(95, [], false).encode(90, 'rules') };

it('commits the plain progress of a lane that is alone', () => {
  expect(encodeLanes({ main, parked: new Map(), ahead: new Map([['a', 90]]) })).toEqual(main);
  expect(decodeLanes(main).main).toEqual(main);
});

it('stores the lanes in a note that counts as no progress elsewhere', () => {
  const note: LaneNote = {
    main,
    parked: new Map([['a', { position: 10, progress: undefined }]]),
    ahead: new Map([['b', 93]]),
  };
  const stored = encodeLanes(note);
  expect(stored).toEqual({
    position: 10,
    progress: String.raw`[[80,"[\"rules\",0,5,[]]"],[["a",0,null]],[["b",83]],[],"",""]`,
  });
  expect(decodeLanes(stored)).toEqual(note);
  expect(Progress.decode(stored.progress, 10, 'rules', false)).toBe(Progress.NONE);
});

it('leaves out the longest progress if the note is too long, and keeps all positions', () => {
  const parked = new Map([['a', { position: 10, progress: 'x'.repeat(MAX_PROGRESS_LENGTH) }]]);
  const note = decodeLanes(encodeLanes({ main, parked, ahead: new Map() }));
  expect([note.main, note.parked.get('a')]).toEqual([main, { position: 10, progress: undefined }]);
});
