// The fields of a checkpoint that are headers of its own. Their names and texts are released, and cannot change.

import { header, type HeaderType } from '@tandem/records';
import { KEY_LENGTH } from '@tandem/rules/reads';
import { entryOf } from '@tandem/runtime/maps';
import { z } from 'zod';

import type { SilentTenant, WentBack } from './checkpoint.ts';

type Times = ReadonlyMap<string, number>;

/** A checkpoint must fit into one record, so the silent tenants beyond this length are left out. */
const MAX_TENANTS_LENGTH = 262_144;

const PAIRS = z.array(z.tuple([z.string(), z.number()]));

const TIMES_AS_JSON: HeaderType<Times> = {
  name: 'text',
  parse: (text) => new Map(PAIRS.parse(JSON.parse(text))),
  format: (times) => (times.size === 0 ? '' : JSON.stringify([...times])),
};

const TIMES_AS_QUERY: HeaderType<Times> = {
  name: 'text',
  parse: (text) => new Map(Array.from(new URLSearchParams(text), ([name, time]) => [name, Number(time)])),
  format(times) {
    const query = new URLSearchParams();
    for (const [name, timeMs] of times) query.append(name, String(timeMs));
    return query.toString();
  },
};

/** Keys have a fixed length, so `0:aaaaaabbbbbb,60000:cccccc` has three. */
const KEYS_BY_TIME: HeaderType<Times> = {
  name: 'text',
  parse(text) {
    const times = new Map<string, number>();
    for (const [time, keys = ''] of text.split(',').map((entry) => entry.split(':'))) {
      const timeMs = Number(time) || -Infinity;
      for (let at = 0; at + KEY_LENGTH <= keys.length; at += KEY_LENGTH)
        times.set(keys.slice(at, at + KEY_LENGTH), timeMs);
    }
    return times;
  },
  format(times) {
    // The first entry is there even without keys, because a missing header stands for an older release.
    const byTime = new Map<number, string[]>([[0, []]]);
    for (const [key, timeMs] of times) entryOf(byTime, Math.max(0, timeMs), () => []).push(key);
    return Array.from(byTime, ([timeMs, keys]) => `${timeMs}:${keys.join('')}`).join();
  },
};

const SILENT_TENANTS: HeaderType<readonly SilentTenant[]> = {
  name: 'text',
  parse: (text) =>
    Array.from(text.matchAll(/([^:,]*):(-?\d+):(-?\d+)/gu), ([, name = '', first, last]) => ({
      tenant: decodeURIComponent(name),
      firstMs: Number(first),
      lastMs: Number(last),
    })),
  format(tenants) {
    let length = 0;
    return tenants
      .map(({ tenant, firstMs, lastMs }) => `${encodeURIComponent(tenant)}:${firstMs}:${lastMs}`)
      .filter((entry) => (length += entry.length + 1) <= MAX_TENANTS_LENGTH)
      .join();
  },
};

const OFFSET_AND_TIME: HeaderType<WentBack> = {
  name: 'text',
  parse(text) {
    const [offset, timeMs] = text.split(':').map(Number);
    return offset === undefined || timeMs === undefined ? undefined : { offset, timeMs };
  },
  format: ({ offset, timeMs }) => `${offset}:${timeMs}`,
};

/** By the field of the checkpoint. `npm run generate` puts them into the reference. */
export const CHECKPOINT_HEADERS = {
  snapshotsMs: header('alerts', TIMES_AS_JSON, 'The time of each group’s last snapshots, in JSON.'),
  addedMs: header('added-groups', TIMES_AS_QUERY, 'When each group without a result was added, as a URL query.'),
  silentTenants: header(
    'silent-tenants',
    SILENT_TENANTS,
    'The silent tenants whose rules still run, as `name:first:last,…`.',
  ),
  begunMs: header(
    'begun',
    KEYS_BY_TIME,
    'The first tick of rules and long windows, as `time:keys,…`. The time 0 stands for always.',
  ),
  wentBack: header(
    'went-back',
    OFFSET_AND_TIME,
    '`offset:time`. The records before that offset do not count for any later time.',
  ),
};
