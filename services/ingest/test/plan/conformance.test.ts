import { describe, expect, it } from '@jest/globals';
import { decodeSamplesHeaders, type HaPair } from '@tandem/records';

import { planRequest } from '../../src/plan/plan.ts';
import type { Plan } from '../../src/plan/records.ts';
import { body, SENDER, type SeriesSpec, SETTINGS, T0 } from '../requests.ts';

/** These tests cover those of the HA tracker's test cases that concern ingest. */

function planned(specs: readonly SeriesSpec[], settings = SETTINGS): Plan {
  const result = planRequest({ protocol: 'v1', ...SENDER, body: body(specs), receivedAtMs: T0 }, settings);
  if (!result.ok) throw new Error(result.message);
  return result;
}

function pairsOf({ records }: Plan): readonly (HaPair | undefined)[] {
  return records.map(({ headers = {} }) => {
    const decoded = decodeSamplesHeaders(headers);
    if (!decoded.ok) throw new Error(decoded.problem);
    return decoded.headers.pair;
  });
}

describe('HA tracker conformance in ingest', () => {
  it.each([
    ['a replica label alone', { replica: 'a' }, [undefined]],
    ['a cluster label alone', { cluster: 'c' }, [undefined]],
    ['both labels', { cluster: 'c', replica: 'a' }, [{ cluster: 'c', replica: 'a' }]],
    ['18: an empty replica label', { cluster: 'c', replica: '' }, [undefined]],
    ['18: an empty cluster label', { cluster: '', replica: 'a' }, [undefined]],
  ])('%s determines whether a series is paired', (_, labels, pairs) => {
    expect(pairsOf(planned([labels]))).toEqual(pairs);
  });

  it('an empty request produces no records', () => {
    expect(planned([])).toMatchObject({ records: [] });
  });

  it('the body is appended with all its labels', () => {
    expect(planned([{ cluster: 'c', replica: 'a' }]).untouched).toBe(true);
  });

  it('two clusters and unpaired series become three records', () => {
    const specs = [
      { cluster: 'c', replica: 'a' },
      { name: 'free' },
      { cluster: 'd', replica: 'a' },
      { cluster: 'c', replica: 'a', name: 'n' },
    ];
    const pairs = pairsOf(planned(specs));
    expect(pairs).toHaveLength(3);
    expect(pairs).toEqual(
      expect.arrayContaining([{ cluster: 'c', replica: 'a' }, { cluster: 'd', replica: 'a' }, undefined]),
    );
  });

  it('with first_series_decides, the whole request belongs to the first pair', () => {
    const settings = { ...SETTINGS, firstSeriesDecides: true };
    const specs = [{ cluster: 'c', replica: 'a' }, { name: 'free' }, { cluster: 'd', replica: 'b' }];
    expect(pairsOf(planned(specs, settings))).toEqual([{ cluster: 'c', replica: 'a' }]);
    expect(planned(specs, settings).untouched).toBe(true);
    expect(pairsOf(planned(specs.toReversed().slice(1), settings))).toHaveLength(2);
  });

  it('a refused request produces no record that could elect its replica', () => {
    const tooLarge = { ...SETTINGS, maxDecodedBytes: 8 };
    const request = {
      protocol: 'v1' as const,
      ...SENDER,
      body: body([{ cluster: 'c', replica: 'a' }]),
      receivedAtMs: T0,
    };
    expect(planRequest(request, tooLarge)).not.toHaveProperty('records');
  });
});
