import { expect, test } from '@jest/globals';

import { FingerprintMap } from '../src/index.ts';
import { createWindow, SampleStore } from '../src/window/index.ts';

test('the series that outlast a churn keep their samples when the memory of the others is given back', () => {
  const store = new SampleStore();
  const ids = new FingerprintMap();
  const times = Array.from({ length: 20 }, (_, index) => index + 1);
  for (let series = 0; series < 2000; series++) {
    ids.set(1, series, series);
    store.open(series);
    for (const timeMs of times) store.add(series, timeMs, series + timeMs);
  }
  const kept = [1, 700, 1999];
  for (let series = 0; series < 2000; series++) if (!kept.includes(series)) store.close(series);
  ids.prune((series) => !kept.includes(series));
  store.compact();
  ids.compact();
  for (const series of kept) {
    const window = createWindow();
    store.add(series, 21, series + 21);
    store.read(ids.get(1, series) ?? NaN, { fromMs: 0, toMs: 21 }, window);
    expect([...window.floats.values.slice(0, window.floats.length)]).toEqual([...times, 21].map((ms) => series + ms));
  }
});
