import { expect, it } from '@jest/globals';

import { Hearing } from '../../src/members/hearing.ts';
import { alertOf, T0 } from '../decisions/fixtures.ts';

const MINUTE_MS = 60_000;

it.each([
  ['while this instance ran', 24 * 60 - 1, true, T0 - 1],
  ['while this instance ran', 24 * 60, false, T0 - 1],
  ['before this instance started', 59, true, T0 + 1],
  ['before this instance started', 60, false, T0 + 1],
])('the alert of a peer that fell silent %s is in doubt after %i minutes: %s', (_when, minutes, isInDoubt, startMs) => {
  let nowMs = startMs;
  const hearing = new Hearing({ clock: { now: () => nowMs }, timeoutMs: 2 * MINUTE_MS });
  hearing.heardPeer('peer', T0);
  for (let minute = 1; minute <= minutes; minute++) {
    nowMs = T0 + minute * MINUTE_MS;
    hearing.heardItself();
  }
  hearing.readAlertsUpTo(nowMs);
  const alert = { ...alertOf({ alertname: 'X' }), endsAtMs: T0 + MINUTE_MS };
  expect(hearing.mayHaveMissed(alert, { via: 'peer', lifetimeMs: MINUTE_MS })).toBe(isInDoubt);
});
