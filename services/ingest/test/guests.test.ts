import { describe, expect, test } from '@jest/globals';
import type { Protocol } from '@tandem/remote-write';

import { Guests } from '../src/guests.ts';
import { planRequest } from '../src/plan/plan.ts';
import { body, headersIn, SENDER, type SeriesSpec, SETTINGS, T0 } from './requests.ts';

/** Returns series of one target. */
function scraped(cluster: string, job: string, names: readonly string[], replica = 'a'): readonly SeriesSpec[] {
  return names.map((name) => ({ name, cluster, replica, labels: { job, instance: `${job}:9100` } }));
}

function result(cluster: string, name: string): SeriesSpec {
  return { name, cluster, replica: 'a' };
}

const HOST = scraped('host', 'exporter', ['build_info', 'goroutines', 'up']);
const ABOUT_OTHER = scraped('other', 'exporter', ['items']);

describe.each<Protocol>(['v1', 'v2'])('guests in %s', (protocol) => {
  /** Sends requests to one ingest, and returns the clusters of the guests in the last. */
  function guestsAfter(...requests: readonly (readonly SeriesSpec[])[]): readonly string[] {
    const guests = new Guests();
    const settings = { ...SETTINGS, spread: [{ tenant: SENDER.tenant, cluster: 'wide', shards: 4 }] };
    const plans = requests.map((specs) =>
      planRequest({ ...SENDER, protocol, body: body(specs, protocol), receivedAtMs: T0, guests }, settings),
    );
    const last = plans.at(-1);
    if (last?.ok !== true) throw new Error('the request was refused');
    return [...new Set(headersIn(last).flatMap(({ pair }) => (pair?.isGuest === true ? pair.cluster : [])))];
  }

  test('are the series whose target has its up in another cluster, however many they are', () => {
    const many = scraped('other', 'exporter', ['a', 'b', 'c', 'd', 'e', 'f']);
    expect(guestsAfter([...many, ...scraped('wide', 'exporter', ['items']), ...HOST])).toEqual(['other', 'wide']);
  });

  test('name the cluster that has scraped them, although another has the same guests and replicas', () => {
    const guests = new Guests();
    const ofSecond = scraped('other', 'second', ['items']);
    const requests = [[...ABOUT_OTHER, ...HOST], [...ofSecond, ...scraped('two', 'second', ['up'])], ABOUT_OTHER];
    const hosts = requests.flatMap((specs) => {
      const plan = planRequest(
        { ...SENDER, protocol, body: body(specs, protocol), receivedAtMs: T0, guests },
        SETTINGS,
      );
      return plan.ok ? headersIn(plan).flatMap(({ host }) => host ?? []) : [];
    });
    expect(hosts).toEqual(['host', 'two', 'host']);
  });

  test('are known again in a request that has nothing else', () => {
    expect(guestsAfter([...ABOUT_OTHER, ...HOST], ABOUT_OTHER)).toEqual(['other']);
  });

  test('are found when up travels in another queue of their sender', () => {
    expect(guestsAfter(HOST, [...ABOUT_OTHER, ...scraped('host', 'node', ['load'])])).toEqual(['other']);
  });

  test('are found when the up of their target goes to another instance of ingest', () => {
    const rest = scraped('host', 'exporter', ['build_info', 'goroutines']);
    expect(guestsAfter(scraped('host', 'node', ['up']), [...ABOUT_OTHER, ...rest])).toEqual(['other']);
  });

  test('include what the rules of their sender make of them', () => {
    const first = [...ABOUT_OTHER, ...HOST];
    const recorded = result('other', 'cluster:items:sum');
    expect(guestsAfter(first, [result('other', 'ALERTS')])).toEqual(['other']);
    expect(guestsAfter(first, [recorded, ...HOST], [recorded])).toEqual(['other']);
  });

  test('are found when their sender drops the label job, unless a relay sends them', () => {
    const request = [result('host', 'up'), result('other', 'items')];
    expect(guestsAfter(request)).toEqual(['other']);
    expect(guestsAfter(request, [result('other', 'items')])).toEqual(['other']);
    expect(guestsAfter([result('other', 'up'), { ...result('other', 'up'), replica: 'b' }], request)).toEqual([]);
  });

  test('do not include what a cluster sends itself, even without up', () => {
    expect(guestsAfter([...ABOUT_OTHER, ...HOST], scraped('other', 'node', ['load']))).toEqual([]);
    expect(guestsAfter([result('other', 'ALERTS')])).toEqual([]);
  });

  test('do not include a scrape of the same target by the cluster itself', () => {
    expect(guestsAfter([...ABOUT_OTHER, ...HOST], scraped('other', 'exporter', ['items', 'up']))).toEqual([]);
  });

  test('do not include a small cluster that shares a relay with a large one', () => {
    expect(guestsAfter([...HOST, ...scraped('other', 'node', ['load'])])).toEqual([]);
    expect(guestsAfter([...HOST, ...scraped('other', 'exporter', ['items', 'up'])])).toEqual([]);
    expect(guestsAfter([...HOST, ...scraped('other', 'exporter', ['items'], 'b')])).toEqual([]);
  });

  test('do not include a relayed pair that drops up and has the targets of another', () => {
    const both = [...ABOUT_OTHER, ...scraped('other', 'exporter', ['items'], 'b')];
    expect(guestsAfter(both, [...HOST, ...ABOUT_OTHER])).toEqual([]);
  });
});
