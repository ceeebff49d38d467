// A Kubernetes cluster's series, modelled on its usual exporters. All times are seconds from the start.
import { hash } from 'node:crypto';

import type { Random } from '@tandem/testing';

export type Labels = Readonly<Record<string, string>>;
type Kind = 'counter' | 'gauge' | 'sawtooth' | 'constant' | 'quantile' | 'duration' | 'recorded';
type Life = readonly [from: number, to: number];

export interface Schedule {
  readonly interval: number;
  readonly phases: Readonly<Record<'a' | 'b', number>>;
}

export interface Shape {
  readonly labels: Labels;
  readonly kind: Kind;
  readonly life: Life;
  readonly schedule: Schedule;
  /** From 0 to 1. It makes the values of each series its own. */
  readonly salt: number;
  readonly hasOwnTimestamps: boolean;
}

type Add = (metric: string, kind: Kind, labels?: Labels, life?: Life) => void;

const ALWAYS: Life = [0, Infinity];
const KINDS: readonly Kind[] = ['counter', 'gauge', 'counter', 'constant', 'sawtooth'];
const RULES: Schedule = { interval: 30, phases: { a: 11, b: 11 } };

/** @param scale 1 gives a little over 100,000 series */
export function shapesOf(scale: number, random: Random): readonly Shape[] {
  const shapes: Shape[] = [];
  const some = (count: number): number[] => upTo(Math.ceil(count * Math.sqrt(scale)));
  const adder =
    (common: Labels, schedule: Schedule, usual: Life): Add =>
    (metric, kind, more = {}, life = usual) => {
      const labels = { __name__: metric, ...common, ...more };
      shapes.push({ labels, kind, life, schedule, salt: random.next(), hasOwnTimestamps: 'id' in more });
    };
  const target = (job: string, instance: string, life = ALWAYS, interval = 30): Add => {
    const phases = { a: interval * random.next(), b: interval * random.next() };
    const add = adder({ job, instance }, { interval, phases }, life);
    add('up', 'constant');
    add('scrape_duration_seconds', 'duration');
    return add;
  };
  const metrics = (add: Add, prefix: string, count: number, labels?: Labels, life?: Life): void => {
    for (const at of some(count)) add(`${prefix}_${at}`, KINDS[at % KINDS.length] ?? 'gauge', labels, life);
  };
  const churning = (): Life => {
    const at = random.between(100, 1100);
    return random.chance(0.75)
      ? ALWAYS
      : random.pick<Life>([
          [0, at],
          [at, Infinity],
          [at, at + 120],
          [at, at + 20],
        ]);
  };

  const state = target('kube-state-metrics', '10.0.2.1:8080');
  const record = adder({}, RULES, ALWAYS);
  for (const node of some(20)) {
    const exporter = target('node', `10.0.0.${node}:9100`);
    metrics(exporter, 'node_memory', 200);
    for (const device of some(16)) metrics(exporter, 'node_disk', 35, { device: `nvme${device}n1` });
    const kubelet = target('kubelet', `10.0.0.${node}:10250`);
    for (const at of some(30)) {
      const pod = `web-${node}-${at}`;
      const life = churning();
      const id = `/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod${hash('md5', pod)}.slice/cri-containerd-${hash('sha256', pod)}.scope`;
      metrics(kubelet, 'container_usage', 45, { pod, id }, life);
      for (const metric of some(25)) state(`kube_pod_status_${metric}`, 'constant', { pod }, life);
      record('pod_usage', 'recorded', { pod }, life);
    }
  }
  for (const server of upTo(2)) {
    const add = target('apiserver', `10.0.1.${server}:443`);
    metrics(add, 'apiserver_storage', 200);
    for (const at of some(650))
      for (const le of some(24))
        add('apiserver_request_duration_seconds_bucket', 'counter', {
          resource: `r${at >> 2}`,
          verb: `v${at % 4}`,
          le: `${le}`,
        });
  }
  for (const service of some(30)) {
    for (const pod of upTo(4)) {
      const add = target(
        `service-${service}`,
        `10.1.${service}.${pod}:8080`,
        pod === 0 ? ALWAYS : churning(),
        service % 3 === 0 ? 15 : 30,
      );
      metrics(add, 'go_memstats', 25);
      metrics(add, `service${service}:queue`, 10);
      add('open_sessions_count', 'gauge');
      for (const quantile of ['0.5', '0.99']) add('rpc_duration_seconds', 'quantile', { quantile });
      for (const at of some(84))
        add('http_request_duration_seconds_bucket', 'counter', { handler: `/v${at % 7}`, le: `${Math.floor(at / 7)}` });
    }
  }
  return shapes;
}

export function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at);
}
