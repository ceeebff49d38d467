// What senders send, each shape with random names, labels, intervals and phases.
import type { Random } from '@tandem/testing';

import type { Labels, Line, Loop } from './senders.ts';

/** Returns the scrape loops or rule groups of one kind. It puts `n` into their labels, so that a test can combine kinds. */
type Shape = (random: Random, n: number, every: number) => readonly Loop[];

const NAMES = ['requests_total', 'load', 'queue_count', 'xact_commit', 'vllm:tokens_total', 'a:b:rate5m'];

/** Each replica scrapes each target at a moment of its own. */
export function phasesOf(random: Random, every: number): Loop['phases'] {
  return { a: random.between(0, every * 1000 - 1) / 1000, b: random.between(0, every * 1000 - 1) / 1000 };
}

function lines(random: Random, labels: Labels = {}): (at: number) => readonly Line[] {
  const names = random.shuffled(NAMES).slice(0, random.between(1, 4));
  return (at) => names.map((name) => [name, labels, 1000 + Math.round(at * 10)]);
}

function target(random: Random, labels: Labels, every: number, shows: (at: number) => ReturnType<Loop['shows']>): Loop {
  return { labels, every, phases: phasesOf(random, every), shows: (_, at) => shows(at) };
}

/** Returns the time of the newest reading of something that takes them at random distances. */
function readings(random: Random, least: number, most: number): (at: number) => number {
  const times = [-60 - most];
  return (at) => {
    for (let last = times.at(-1) ?? 0; last <= at; times.push(last))
      last += random.between(least * 1000, most * 1000) / 1000;
    return times.findLast((time) => time <= at) ?? NaN;
  };
}

export function containers(random: Random, delay: number): (at: number) => readonly Line[] {
  const all = Array.from({ length: random.between(1, 5) }, () => readings(random.fork(), 10, 20));
  return (at) =>
    all.flatMap((readAt, pod): Line[] => [
      ['container_cpu_seconds_total', { pod: `${pod}` }, Math.round(1000 + readAt(at)), readAt(at) - delay],
      ['container_memory_bytes', { pod: `${pod}` }, 5, readAt(at) - delay],
    ]);
}

/** Shapes whose series go on for as long as the play. */
export const LASTING = {
  'a plain target': (random, n, every) => [target(random, { job: `j${n}`, instance: 'host' }, every, lines(random))],
  'pods with the same names': (random, n, every) => {
    const shows = lines(random);
    return ['x', 'y', 'z'].map((instance) => target(random, { job: `j${n}`, instance }, every, shows));
  },
  'several scrapes with one job and instance': (random, n, every) =>
    ['http', 'icmp'].map((module) => target(random, { job: `j${n}`, instance: 'site', module }, every, lines(random))),
  'series without job and instance': (random, n, every) => [
    target(random, { job: `j${n}`, instance: 'host' }, every, lines(random, { job: '', instance: '', of: `${n}` })),
  ],
  'a keep-list that drops up': (random, n, every) => [
    {
      ...target(random, { job: `j${n}`, instance: 'host' }, every, (at) => [['kept', {}, Math.round(at)]]),
      hasUp: false,
    },
  ],
  'pushed series with honor_labels': (random, n, every) => [
    target(random, { job: `gateway${n}`, instance: 'host' }, every, (at) => [
      ['pushed', { job: `batch${n}`, instance: '' }, Math.round(at)],
      ['pushed', { job: `batch${n}`, instance: 'worker' }, Math.round(at)],
    ]),
  ],
  'one name that several rule groups record': (random, n, every) =>
    ['x', 'y', 'z'].map((slo) => {
      const { a } = phasesOf(random, every);
      const shows = (): Line[] => [
        ['slo:ratio', { slo: `${slo}${n}` }, 0.99],
        ['ALERTS', { alertname: `${slo}${n}` }, 1],
      ];
      return { every, phases: { a, b: a }, hasUp: false, shows };
    }),
  'timestamps of their own, each a different one': (random, n, every) => {
    const shows = containers(random, 0);
    return [target(random, { job: `j${n}`, instance: 'node' }, every, (at) => [['cores', {}, 8], ...shows(at)])];
  },
  'timestamps that are minutes old': (random, n, every) => {
    const delay = random.pick([130, 600]);
    return [
      target(random, { job: `j${n}`, instance: 'cloud' }, every, (at) => [['cloud', {}, Math.round(at), at - delay]]),
    ];
  },
  'federated series': (random, n, every) => {
    const sourceEvery = random.pick([15, 30, 60]);
    const { a: phase } = phasesOf(random, sourceEvery);
    const containersAt = containers(random, 0);
    const labels = { job: `source${n}`, instance: 'host' };
    return [
      target(random, { job: `federate${n}`, instance: 'worker' }, every, (at) => {
        const scrapedAt = Math.floor((at - phase) / sourceEvery) * sourceEvery + phase;
        const scraped = ['up', 'load', 'job:load:sum'].map((name): Line => [name, labels, 1, scrapedAt]);
        const stamped = containersAt(scrapedAt).map(([name, own, ...rest]): Line => [
          name,
          { ...own, of: `${n}` },
          ...rest,
        ]);
        return [...scraped, ...stamped];
      }),
    ];
  },
} satisfies Record<string, Shape>;

/** Shapes whose series begin and end at the same true time for both replicas, or keep no interval. */
export const CHANGING = {
  'pods that live for two minutes': (random, n, every) => {
    const shows = lines(random);
    return [0, 1, 2].map((pod) => {
      const from = random.between(0, 200);
      return target(random, { job: `j${n}`, instance: `pod-${pod}` }, every, (at) =>
        at >= from && at < from + 120 ? shows(at) : undefined,
      );
    });
  },
  'series that come and go': (random, n, every) => {
    const changedAt = readings(random.fork(), 5, 100);
    return [
      target(random, { job: `j${n}`, instance: 'state' }, every, (at) => [
        ['pod_info', { ip: `${changedAt(at)}` }, 1],
        ['pod:info', { ip: `${changedAt(at)}` }, 1],
        ...(Math.round(changedAt(at)) % 2 === 0 ? [['errors_total', {}, Math.round(at)] as const] : []),
      ]),
    ];
  },
  'containers that come and go': (random, n, every) => {
    const shows = containers(random, random.pick([0, 15, 600]));
    const from = random.between(0, 200);
    const until = from + random.between(20, 200);
    const back = random.pick([until + random.between(20, 200), Infinity]);
    const isShown = (at: number): boolean => (at >= from && at < until) || at >= back;
    return [target(random, { job: `j${n}`, instance: 'node' }, every, (at) => (isShown(at) ? shows(at) : []))];
  },
  'rules whose results differ by replica': (random, n, every) => {
    const { a } = phasesOf(random, every);
    const changedAt = { a: readings(random.fork(), 20, 100), b: readings(random.fork(), 20, 100) };
    const shows: Loop['shows'] = (replica, at) => {
      const top = Math.abs(Math.round(changedAt[replica](at))) % 3;
      return top === 0 ? [] : ['top:load', 'ALERTS'].map((name): Line => [name, { pod: `${top}`, of: `${n}` }, 1]);
    };
    return [{ every, phases: { a, b: a }, hasUp: false, shows }];
  },
  'two scrapes that share their up': (random, n, every) => {
    const shows = containers(random, 0);
    const labels = { job: `j${n}`, instance: 'node' };
    return [target(random, labels, every, lines(random)), target(random, labels, every, shows)];
  },
  'a source that is read just as it changes': (random, n, every) => {
    const changes = readings(random.fork(), 2 * every, 10 * every);
    const phase = random.between(1, every * 1000 - 1) / 1000;
    const shows: Loop['shows'] = (_, at) => {
      const readAt = at - (changes(at) > at - every ? every : 0) - 0.01;
      return [['leaf', { job: `leaf${n}`, instance: 'host' }, Math.round(readAt), readAt]];
    };
    return [{ labels: { job: `federate${n}`, instance: 'leaf' }, every, phases: { a: phase, b: phase }, shows }];
  },
  'pods that fail a scrape before they are removed': (random, n, every) => {
    const shows = lines(random);
    const from = random.between(60, 200);
    return [
      target(random, { job: `down${n}`, instance: 'pod' }, every, (at) =>
        at < from ? shows(at) : at < from + every ? 'down' : undefined,
      ),
    ];
  },
  'a target that is down for a while': (random, n, every) => {
    const shows = lines(random);
    const from = random.between(0, 200);
    const until = from + every * random.between(1, 5);
    return [
      target(random, { job: `down${n}`, instance: 'host' }, every, (at) =>
        at >= from && at < until ? 'down' : shows(at),
      ),
    ];
  },
} satisfies Record<string, Shape>;

/** Targets that make each replica send every five seconds, as any but the smallest installation does. */
export function background(): readonly Loop[] {
  return [0, 1, 2].map((n) => ({
    labels: { job: 'background', instance: `host-${n}` },
    every: 15,
    phases: { a: 0.03 + 5 * n, b: 2.71 + 5 * ((n + 1) % 3) },
    shows: (_, at) => [['background_total', {}, Math.round(1000 + at)]],
  }));
}
