// What the senders scrape and record. Every sender has all shapes that its program can have.
import type { Page } from './exporters.ts';
import { type Change, type Plan, PROD, renamedTargets, type Rollout } from './plan.ts';

/** The `host:port` of everything that is scraped. */
export type Addresses = Readonly<Record<'standIns' | 'node' | 'blackbox' | 'pushgateway' | 'leaf' | 'tandem', string>>;

/** What one sender's configuration depends on. */
export interface View {
  readonly plan: Plan;
  readonly addresses: Addresses;
  readonly cluster: string;
  readonly replica: string;
  readonly isVmagent: boolean;
  /** The rollouts that have reached this sender. */
  readonly rolledOut: ReadonlySet<Rollout>;
}

type Shape = (view: View) => readonly object[];

export const APP_INSTANCES = ['app-0:8080', 'app-1:8080'];
export const DISCOVERY_MS = 2000;
/** The probed paths, with the `probe_success` of each. */
export const PROBES = { 'status/200': 1, 'status/503': 0 };

const SHAPES: Readonly<Record<string, Shape>> = {
  'misleading names, and error series that appear late': (view) => [
    { ...standIn(view, 'app', 'app'), static_configs: APP_INSTANCES.map((instance) => target(view, { instance })) },
  ],
  "two scrapes with one job and instance, one with each container's own timestamps": (view) =>
    (['kubelet', 'cadvisor'] as const).map((page) => standIn(view, page, page, { job: 'kubelet', instance: 'node-0' })),
  'timestamps that are all old': (view) => [standIn(view, 'cloud', 'cloud')],
  'series with neither job nor instance': (view) => [
    { ...clocks(view, 'bare'), metric_relabel_configs: [{ action: 'labeldrop', regex: 'job|instance' }] },
  ],
  'a target without up': (view) => [clocks(view, 'kept')],
  'other intervals': (view) => {
    const [fast, slow, rare] = view.plan.otherIntervalsMs;
    return Object.entries({ fast, slow, rare }).map(([job, intervalMs]) => ({
      ...clocks(view, job),
      scrape_interval: `${intervalMs}ms`,
      scrape_timeout: `${Math.min(intervalMs, 10_000)}ms`,
    }));
  },
  'counters that differ by replica': (view) => [standIn(view, 'self', 'self')],
  'short-lived pods, and an exporter that moves': (view) => [discovered(view, 'worker'), discovered(view, 'state')],
  'targets that are renamed': renamed,
  'the node exporter': ({ addresses }) => [real('node', addresses.node)],
  probes: ({ addresses }) => [
    {
      job_name: 'blackbox',
      metrics_path: '/probe',
      static_configs: Object.keys(PROBES).map((path) => ({
        targets: [addresses.blackbox],
        labels: { instance: path, __param_target: `http://${addresses.standIns}/${path}` },
      })),
    },
  ],
  'pushed series': (view) => [{ ...real('pushgateway', view.addresses.pushgateway), honor_labels: true }],
  'federated series': (view) => [
    {
      ...real('federate', view.addresses.leaf),
      honor_labels: true,
      honor_timestamps: true,
      metrics_path: '/federate',
      params: { 'match[]': ['{job="leaf"}'] },
    },
  ],
  "a cluster label of the exporter's own": (view) =>
    view.cluster === PROD.name ? [real('tandem', view.addresses.tandem), standIn(view, 'database', 'database')] : [],
};

export function scrapeConfigs(view: View): readonly object[] {
  return Object.values(SHAPES).flatMap((shape) => shape(view));
}

/** Senders apply these before they write. They leave the job `kept` without `up`. */
export function writeRelabelConfigs({ unsent }: Plan): readonly object[] {
  return [
    { source_labels: ['job', '__name__'], regex: 'kept;(up|scrape_.*)', action: 'drop' },
    ...unsent.map((regex) => ({ source_labels: ['__name__'], regex, action: 'drop' })),
  ];
}

/** Two groups record one name at different intervals, and a third has other series at every evaluation. */
export function ruleGroups({ intervalMs }: Plan): readonly object[] {
  const clock = (group: string, everyMs: number): object => ({
    name: group,
    interval: `${everyMs}ms`,
    rules: [{ record: 'group:time:seconds', expr: 'vector(time())', labels: { group } }],
  });
  const top = { name: 'top', rules: [{ record: 'pod:queue_seconds:top3', expr: 'topk(3, pod_queue_seconds)' }] };
  return [clock('first', intervalMs), clock('second', 2 * intervalMs), top];
}

/** The Prometheus that the others federate from scrapes this. */
export function leafScrapeConfigs(standIns: string): readonly object[] {
  const targets = [{ targets: [standIns], labels: { instance: 'leaf-0' } }];
  return [
    { job_name: 'leaf', metrics_path: '/metrics/clocks/leaf', params: { id: ['leaf'] }, static_configs: targets },
  ];
}

function renamed(view: View): object[] {
  return renamedTargets(view.plan).map(({ id, rollout, change }) => {
    const isChanged = (what: Change): boolean => change === what && view.rolledOut.has(rollout);
    const name = (what: Change): string => (isChanged(what) ? `${id}-new` : id);
    const labels = { instance: name('instance'), ...(change === 'job' ? { job: name('job') } : {}) };
    return {
      ...standIn(view, name('job_name'), 'renamed', labels),
      params: { id: [id] },
      metric_relabel_configs: isChanged('label') ? [{ target_label: 'zone', replacement: 'west' }] : [],
    };
  });
}

function real(job: string, address: string): object {
  return { job_name: job, static_configs: [{ targets: [address], labels: { instance: `${job}-0` } }] };
}

function standIn(view: View, job: string, page: Page, labels: object = { instance: `${job}-0` }): object {
  return { ...scrapeOf(view, job, page), static_configs: [target(view, labels)] };
}

function clocks(view: View, job: string): object {
  return { ...standIn(view, job, 'clocks'), params: { id: [job] } };
}

function discovered(view: View, page: Page): object {
  // vmagent has a flag for the interval.
  const refresh = view.isVmagent ? {} : { refresh_interval: `${DISCOVERY_MS}ms` };
  const url = `http://${view.addresses.standIns}/discovery/${page}`;
  return { ...scrapeOf(view, page, page), http_sd_configs: [{ url, ...refresh }] };
}

function scrapeOf({ cluster, replica }: View, job: string, page: Page): object {
  // Only vmagent ignores timestamps by default.
  return { job_name: job, metrics_path: `/metrics/${page}/${cluster}/${replica}`, honor_timestamps: true };
}

function target({ addresses }: View, labels: object): object {
  return { targets: [addresses.standIns], labels };
}
