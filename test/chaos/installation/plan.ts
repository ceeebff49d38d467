import type { TrackerTimeouts } from '../../harness/judge/store/ha-tracker.ts';

export type Way = 'tandem' | 'plain';

/** `prometheus-2` is the distribution's, and `agent` is Prometheus 3 in agent mode. */
export type Program = 'prometheus-2' | 'prometheus-3' | 'agent' | 'vmagent';

export interface ClusterPlan {
  readonly name: string;
  /** The programs by replica name. The first is elected first. A sender named {@link ALONE} has no replica label. */
  readonly replicas: Readonly<Record<string, Program>>;
}

export const ALONE = 'alone';

/** This pair also scrapes Tandem and a database, whose series have a `cluster` label of their own. */
export const PROD: ClusterPlan = { name: 'prod', replicas: { a: 'prometheus-3', b: 'prometheus-3' } };
export const UPGRADE: ClusterPlan = { name: 'upgrade', replicas: { a: 'prometheus-2', b: 'prometheus-3' } };
export const AGENTS: ClusterPlan = { name: 'agents', replicas: { a: 'agent', b: 'agent' } };
export const VMAGENTS: ClusterPlan = { name: 'vmagents', replicas: { 'vm-0': 'vmagent', 'vm-1': 'vmagent' } };
export const EDGE: ClusterPlan = { name: 'edge', replicas: { [ALONE]: 'agent' } };

/** How a change reaches the replicas of a pair. One that is taken back reaches only the standby. */
export type Rollout = `${'reload' | 'restart'}-${'standby' | 'elected'}-first` | 'reload-taken-back';

/** A new `job_name`, a new value of the label `job` or `instance`, or one more label on the scraped series. */
export type Change = 'job_name' | 'job' | 'instance' | 'label';

/** The size and the pace of a run. */
export interface Plan {
  /** Whether the log has the encoding `compact` instead of the default. */
  readonly isCompact?: boolean;
  readonly clusters: readonly ClusterPlan[];
  /** The scrape interval of most jobs. */
  readonly intervalMs: number;
  /** The intervals of three more jobs. The last is too long for any question, so only its samples are compared. */
  readonly otherIntervalsMs: readonly [fast: number, slow: number, rare: number];
  /** The age of the timestamps of the exporter that reports the past. */
  readonly pastMs: number;
  /** The range of `rate`. */
  readonly windowMs: number;
  /** A sender keeps a sample for up to this long before it sends it. */
  readonly batchMs: number;
  /** How much longer than the plain way Tandem may take to deliver a sample, on an idle machine. */
  readonly slackMs: number;
  /** The time between two live answers to a question. */
  readonly askEveryMs: number;
  /** The time between two runs of `tandem doctor`. Most of its findings last for five minutes. */
  readonly checkEveryMs: number;
  /** Patterns for the names of series that are not sent, which makes a run cheaper. */
  readonly unsent: readonly string[];
  /** What each rollout changes. Every change has a target of its own. */
  readonly rollouts: Readonly<Record<Rollout, readonly Change[]>>;
  readonly healthyMs: number;
  /** The usual time from one event to the next. */
  readonly stepMs: number;
  readonly tracker: TrackerTimeouts;
  /** Tandem's settings that differ from the defaults. */
  readonly dedup: Readonly<Record<string, string>>;
  /** Whether the last event kills Tandem itself. */
  readonly killsTandem: boolean;
  /** Whether a third store gets the aggregates of every job. */
  readonly hasReducedStore: boolean;
  /** Whether to keep what `tandem doctor` and `tandem ha audit` say at the end. */
  readonly asksTandem: boolean;
}

export function isPair({ replicas }: ClusterPlan): boolean {
  return !(ALONE in replicas);
}

export function evaluatesRules({ replicas }: ClusterPlan): boolean {
  return Object.values(replicas).every((program) => program === 'prometheus-2' || program === 'prometheus-3');
}

export function renamedTargets({ rollouts }: Plan): { id: string; rollout: Rollout; change: Change }[] {
  return (Object.keys(rollouts) as Rollout[]).flatMap((rollout) =>
    rollouts[rollout].map((change) => ({ id: `${rollout}/${change}`, rollout, change })),
  );
}

/** The plan of the chaos lane. Its slack is wide, because other tests run beside it. */
export const SHORT_PLAN: Plan = {
  clusters: [PROD, AGENTS, VMAGENTS, EDGE],
  intervalMs: 3000,
  otherIntervalsMs: [2000, 9000, 60_000],
  pastMs: 10_000,
  windowMs: 20_000,
  batchMs: 1000,
  slackMs: 3000,
  askEveryMs: 3000,
  checkEveryMs: 60_000,
  unsent: [
    '(go|process|promhttp|pushgateway|nodejs)_.*',
    'node_(cpu|memory|scrape)_.*',
    'probe_(dns|http|ip)_.*',
    'scrape_(samples|series|response|timeout)_.*',
    'tandem_[^h].*',
  ],
  rollouts: {
    'reload-standby-first': ['job', 'instance'],
    'reload-elected-first': ['instance'],
    'reload-taken-back': ['job_name'],
    'restart-standby-first': ['job_name'],
    'restart-elected-first': ['instance'],
  },
  healthyMs: 24_000,
  stepMs: 10_000,
  tracker: { updateMs: 4000, failoverMs: 10_000 },
  dedup: { failover_timeout: '10s' },
  killsTandem: false,
  hasReducedStore: false,
  asksTandem: false,
};
