import { createWindow, reserve, type WindowSamples } from '../src/window/samples.ts';
import type { Point } from '../src/window/steps.ts';

export function windowOf(points: readonly Point[]): WindowSamples {
  const window = createWindow();
  const { floats, histograms } = window;
  reserve(floats, points.length);
  for (const { timeMs, value } of points) {
    if (typeof value === 'number') {
      floats.times[floats.length] = timeMs;
      floats.values[floats.length++] = value;
    } else histograms.points[histograms.length++] = { timeMs, histogram: value };
  }
  return window;
}
