import { type InstanceSeries, largest, perSecond } from '@tandem/admin/status/instances';
import type { Finding } from '@tandem/api/common';
import type { Flow } from '@tandem/api/overview';
import { CHECK_RELABELING, relabeledOf, UNHEARD_SECONDS } from '@tandem/pairs';
import { hasRollups } from '@tandem/rollup/setup';

import type { MetricName } from '../reported-metrics.ts';
import { type Facts, isRunning, seriesOf, type StreamService } from './facts.ts';
import { failing } from './finding.ts';
import { logLasting } from './log-space.ts';
import { dropFindings, targetFindings, targetNames } from './targets.ts';
import { TOPIC_TROUBLES } from './topic-troubles.ts';

/** An arrow of the stream, and what is wrong with it. */
interface JudgedFlow {
  readonly flow: Flow;
  readonly findings: readonly Finding[];
}

/** A consumer has stopped if records wait and it has finished none for this long. A rebalance takes less. */
const STOPPED_SECONDS = 15;
/** Forward logs that a target is behind from the same lag. */
const BEHIND_SECONDS = 60;

const TURNED_AWAY = failing(
  'No sample has been accepted for over two minutes, because the log has refused them.',
  'Senders try again by themselves. If the log is still in trouble, another finding says why.',
);

/** The arrows of the overview. */
export interface Flows {
  readonly ingest: JudgedFlow;
  readonly dedup: JudgedFlow;
  readonly targets: readonly (JudgedFlow & { readonly name: string })[];
  /** It is undefined without rules. */
  readonly rollup: JudgedFlow | undefined;
}

export function judgeFlows(facts: Facts): Flows {
  return {
    ingest: ingestFlow(facts),
    dedup: dedupFlow(facts),
    targets: targetNames(facts).map((name) => ({ name, ...targetFlow(facts, name) })),
    rollup: hasRollups(facts.config) || evaluatesRules(facts) ? rollupFlow(facts) : undefined,
  };
}

function ingestFlow(facts: Facts): JudgedFlow {
  const names = ['tandem_ingest_samples_total', 'tandem_ingest_histograms_total'] as const;
  const [samples = [], histograms = []] = names.map((name) => facts.recent(name));
  const recent = samples.map((rate, at) => rate + (histograms[at] ?? 0));
  if (!isRunning(facts, 'ingest')) return absent(facts, 'ingest', recent);
  const counters = names.flatMap((name) => seriesOf(facts.instances, name));
  const quiet = quietSeconds(counters);
  const flow = { samplesPerSecond: perSecond(counters), ageSeconds: quiet === Infinity ? null : quiet, recent };
  if (facts.problem?.kind === 'away') return { flow: { ...flow, health: 'failing' }, findings: [] };
  const silence = Math.min(quiet, secondsRunning(facts, 'ingest'));
  if (relabeledOf(facts.instances) === 'all') {
    // The first requests may hold nothing but what the rules are meant to drop.
    const health = silence < UNHEARD_SECONDS ? 'warning' : 'failing';
    const problem = 'Samples arrive, but ingest.relabel_configs drop all of them.';
    return { flow: { ...flow, health }, findings: [{ health, problem, remedy: CHECK_RELABELING, link: '#/system' }] };
  }
  if (silence < UNHEARD_SECONDS) return { flow: { ...flow, health: quiet === Infinity ? 'idle' : 'ok' }, findings: [] };
  // A sender that the log has turned away has been heard.
  const turnedAway = seriesOf(facts.instances, 'tandem_ingest_refused_requests_total').filter(({ labels }) =>
    labels['reason']?.startsWith('log-'),
  );
  if (quietSeconds(turnedAway) < UNHEARD_SECONDS)
    return { flow: { ...flow, health: 'failing' }, findings: [TURNED_AWAY] };
  const health = quiet === Infinity && facts.senders.clusters === 0 ? 'warning' : 'failing';
  const finding: Finding = {
    health,
    problem: `No sender has been heard ${quiet === Infinity ? 'since ingest started' : 'for over two minutes'}.`,
    remedy: 'Check that Prometheus runs and writes to /api/v1/write. Its log shows the errors of remote write.',
    link: '#/pairs',
  };
  return { flow: { ...flow, health: health === 'failing' ? health : 'idle' }, findings: [finding] };
}

function dedupFlow(facts: Facts): JudgedFlow {
  return consumerFlow(facts, {
    service: 'dedup',
    subject: 'Dedup',
    counter: 'tandem_dedup_received_samples_total',
    lag: 'tandem_dedup_lag_seconds',
    ifStopped: 'Read its log, which names the partition and the error. The samples wait in the log.',
    ifBehind: 'Unless the lag is falling, add instances of dedup, or spread the largest cluster.',
  });
}

const ROLLUP_SAMPLES = 'tandem_rollup_selected_samples_total';

/** An instance of rollup that has no rules only serves `/federate`. */
function evaluatesRules(facts: Facts): boolean {
  const hasRules = facts.instances.some(({ report }) => report.rules !== null);
  return isRunning(facts, 'rollup') && (hasRules || seriesOf(facts.instances, ROLLUP_SAMPLES).length > 0);
}

function rollupFlow(facts: Facts): JudgedFlow {
  return consumerFlow(facts, {
    service: 'rollup',
    subject: 'Rollup',
    counter: ROLLUP_SAMPLES,
    work: 'tandem_rollup_rule_group_iterations_total',
    lag: 'tandem_rollup_lag_seconds',
    ifStopped: 'Read its log. It continues where it stopped.',
    ifBehind: 'Unless the lag is falling, add instances of rollup, or remove rules.',
  });
}

/** For each reason of a retry: what happens, and what to do. */
const RETRY_REASONS: ReadonlyMap<string, readonly [string, string]> = new Map([
  ['network', ['it cannot be reached', 'Check that the store runs, and its URL.']],
  ['timeout', ['it does not answer in time', 'Check the store’s load, or raise its remote_timeout.']],
  ['server-error', ['it answers with server errors', 'Check the store. Forward logs what it answers.']],
  ['throttled', ['it asks Tandem to slow down', 'Raise the store’s rate limit.']],
  ['not-accepted', ['it does not accept the requests', 'Check the store’s URL and credentials.']],
  ['misconfigured', ['it takes no samples at this URL', 'Correct the store’s url, tenant or credentials.']],
  ['credentials', ['its credentials are unavailable', 'Check the store’s secret files or token endpoint.']],
  ...Object.entries(TOPIC_TROUBLES),
]);

/** Waiting does not cure these, so the target is broken from the moment that forward reports one. */
const BROKEN_REASONS: ReadonlySet<string> = new Set([
  'misconfigured',
  'not-accepted',
  'missing-topic',
  'not-authorized',
  'unfit-topic',
]);

export function targetFlow(facts: Facts, target: string): JudgedFlow & { readonly isBroken: boolean } {
  const failures = seriesOf(facts.instances, 'tandem_forward_failure', { target });
  const broken = failures.find(({ labels }) => BROKEN_REASONS.has(labels['reason'] ?? ''));
  const [retry] = seriesOf(facts.instances, 'tandem_forward_retries_total', { target })
    .filter(({ quietMs }) => quietMs < UNHEARD_SECONDS * 1000)
    .toSorted((a, b) => a.quietMs - b.quietMs);
  const [reason, remedy] = RETRY_REASONS.get((broken ?? retry)?.labels['reason'] ?? '') ?? [];
  const detail = (broken ?? failures[0])?.labels['detail'];
  const answer = detail === undefined ? '' : ` The error is: ${detail}`;
  const waits = `Its samples wait in the log. ${logLasting(facts, [target])}`.trimEnd();
  const ifStopped = `${remedy ?? 'Check that the store answers, and read the log of forward.'} ${waits}${answer}`;
  const isLimited = perSecond(seriesOf(facts.instances, 'tandem_forward_rate_limited_seconds_total', { target })) > 0.5;
  const faster = isLimited
    ? 'raise its queue_config.max_samples_per_second, which holds it back'
    : 'speed up the store, or raise its queue_config.max_shards';
  const judged = consumerFlow(facts, {
    service: 'forward',
    subject: `Store ${target}`,
    target,
    reason,
    counter: 'tandem_forward_samples_total',
    lag: 'tandem_forward_lag_seconds',
    ifStopped,
    ifBehind: (remedy ?? `Unless the lag is falling, ${faster}.`) + answer,
  });
  const others = targetFindings(facts, target);
  if (broken === undefined) {
    const takesNothing =
      judged.flow.health === 'idle' && dropFindings(facts, target).some(({ health }) => health === 'failing');
    const flow: Flow = takesNothing ? { ...judged.flow, health: 'failing' } : judged.flow;
    return { flow, findings: [...judged.findings, ...others], isBroken: false };
  }
  // Other tenants go on beside one that is refused.
  const tenant = / \((tenant [^ ]+)\)$/u.exec(detail ?? '')?.[1];
  const problem = `Store ${target} is broken${tenant === undefined ? '' : ` for ${tenant}`}: ${reason ?? ''}.`;
  const finding: Finding = failing(problem, ifStopped);
  return { flow: { ...judged.flow, health: 'failing' }, findings: [finding, ...others], isBroken: true };
}

interface Consumer {
  readonly service: StreamService;
  readonly subject: string;
  readonly target?: string;
  readonly reason?: string | undefined;
  readonly counter: MetricName;
  /** A counter of work between two records, which a backlog can make long. */
  readonly work?: MetricName;
  readonly lag: MetricName;
  readonly ifStopped: string;
  readonly ifBehind: string;
}

function consumerFlow(facts: Facts, consumer: Consumer): JudgedFlow {
  const { service, subject, target, reason, counter, work, lag } = consumer;
  const recent = facts.recent(counter, target);
  if (!isRunning(facts, service)) return absent(facts, service, recent);
  const labels = target === undefined ? {} : { target };
  const counters = seriesOf(facts.instances, counter, labels);
  const ageSeconds = largest(seriesOf(facts.instances, lag, labels));
  const flow = { samplesPerSecond: perSecond(counters), ageSeconds, recent };
  const finding = (health: Finding['health'], state: string, remedy: string): Finding[] => [
    { health, problem: `${subject} ${state}${reason === undefined ? '' : `: ${reason}`}.`, remedy, link: '#/system' },
  ];
  const signs = [...counters, ...(work === undefined ? [] : seriesOf(facts.instances, work))];
  if (Math.min(ageSeconds ?? 0, quietSeconds(signs), secondsRunning(facts, service)) >= STOPPED_SECONDS) {
    // The rate of the last minute would hide that nothing flows now.
    const stopped = { ...flow, health: 'failing', samplesPerSecond: 0 } as const;
    return { flow: stopped, findings: finding('failing', 'has stopped', consumer.ifStopped) };
  }
  if ((ageSeconds ?? 0) >= BEHIND_SECONDS) {
    return { flow: { ...flow, health: 'warning' }, findings: finding('warning', 'is behind', consumer.ifBehind) };
  }
  return { flow: { ...flow, health: flow.samplesPerSecond > 0 ? 'ok' : 'idle' }, findings: [] };
}

const WITHOUT: Readonly<Record<StreamService, string>> = {
  ingest: 'no samples are accepted',
  dedup: 'nothing new reaches the stores',
  forward: 'no store receives samples',
  rollup: 'no rules are evaluated',
};

/** A service that does not report is missing only if its reports could be read. */
function absent(facts: Facts, service: StreamService, recent: readonly number[]): JudgedFlow {
  const { problem } = facts;
  const flow = { samplesPerSecond: null, ageSeconds: null, recent };
  if (problem !== null)
    return { flow: { ...flow, health: problem.kind === 'away' ? 'failing' : 'idle' }, findings: [] };
  return { flow: { ...flow, health: 'failing' }, findings: [absenceFinding(facts, service)] };
}

/** The remedy names the command that this installation is run with. Only `tandem up` has several services. */
function absenceFinding({ instances }: Facts, service: StreamService): Finding {
  const problem = `No instance of ${service} is running, so ${WITHOUT[service]}.`;
  const ifRunning = 'If it runs, check its /-/ready, its version, and that it may write the topic instances.';
  const ups = instances.filter(({ report }) => report.services.includes('ingest') && report.services.includes('dedup'));
  if (ups.length === 0) return failing(problem, `Start "tandem ${service}". ${ifRunning}`);
  const refused = seriesOf(ups, 'tandem_config_refused_at_start', { files: 'rules', runs: 'nothing' });
  if (service === 'rollup' && refused.length > 0) {
    return failing(problem, 'Fix what "tandem check config" reports about the rule files, and reload.');
  }
  if (ups.some(({ isSilent }) => !isSilent)) {
    return failing(problem, `Restart "tandem up" with this configuration, so that it runs ${service} too.`);
  }
  const isAllDown = instances.every(({ isSilent }) => isSilent);
  return failing(
    isAllDown ? 'Tandem is not running, so no samples are accepted or forwarded.' : problem,
    `Start "tandem up". ${ifRunning}`,
  );
}

function quietSeconds(counters: readonly InstanceSeries[]): number {
  return counters.reduce((least, { quietMs }) => Math.min(least, quietMs), Infinity) / 1000;
}

function secondsRunning({ instances }: Facts, service: StreamService): number {
  const running = instances.filter(({ isSilent, report }) => !isSilent && report.services.includes(service));
  return Math.max(0, ...running.map(({ report, ageMs }) => report.sentAtMs - report.startedAtMs + ageMs)) / 1000;
}
