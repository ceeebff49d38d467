// What is wrong with a target, beyond its rate and lag.
import type { Finding } from '@tandem/api/common';
import { plural } from '@tandem/api/format';
import { ageLimitOf, IS_TAKEN, type TargetConfig, wrongPathOf } from '@tandem/forward';

import type { MetricName } from '../reported-metrics.ts';
import { type Facts, grew, listed, seriesOf } from './facts.ts';
import { failing, warning } from './finding.ts';

export const RAISE_RETENTION = 'the log’s room (its disk, storage.max_size or stream.samples_retention_size)';

export const CHECK_DAMAGE = 'Compare the offsets in Tandem’s log with the damage that "tandem log verify" lists.';

/** Consumers see a gap in the offsets, and cannot tell whether damage or retention made it. */
export function isDamaged({ instances }: Pick<Facts, 'instances'>): boolean {
  return seriesOf(instances, 'tandem_log_damaged_ranges').some(({ value }) => value > 0);
}

export function targetFindings(facts: Facts, target: string): readonly Finding[] {
  const finders = [
    lossFindings,
    wrongPathFindings,
    sharedIdFindings,
    ageLimitFindings,
    asideFindings,
    otherWriterFindings,
    dropFindings,
    filterFindings,
  ];
  return finders.flatMap((find) => find(facts, target));
}

/** A running forward knows its targets better than this process' configuration does. */
export function targetNames({ instances, config }: Facts): readonly string[] {
  const reported = seriesOf(instances, 'tandem_forward_claimed_partitions').flatMap(
    ({ labels }) => labels['target'] ?? [],
  );
  return [...new Set(reported.length > 0 ? reported : config.forward.targets.map(({ name }) => name))].sort();
}

function configOf({ config }: Facts, target: string): TargetConfig | undefined {
  return config.forward.targets.find(({ name }) => name === target);
}

/** The figures are in the remedy, because the problem can become the verdict, which must not keep changing. */
export function lossFindings({ instances }: Facts, target: string): readonly Finding[] {
  const losses = seriesOf(instances, 'tandem_forward_retention_loss', { target });
  if (losses.length === 0) return [];
  const sorted = (label: string): string[] => losses.map(({ labels }) => labels[label] ?? '').sort();
  const samples = plural(
    losses.reduce((sum, { value }) => sum + value, 0),
    'sample',
  );
  const count = sorted('accuracy').includes('estimate') ? `an estimated ${samples}` : samples;
  const range = `from ${sorted('oldest')[0] ?? ''} to ${sorted('newest').at(-1) ?? ''}`;
  const [cause, remedy] = isDamaged({ instances })
    ? ['Damage to the log, or retention,', CHECK_DAMAGE]
    : ['Retention', `Fix the cause of the lag, and raise ${RAISE_RETENTION}.`];
  return [
    failing(
      `${cause} has removed samples that had not reached ${target}.`,
      `The log no longer has ${count}, ${range}. ${remedy}`,
    ),
  ];
}

/** Where a store refuses the requests, its answer is the finding. */
function wrongPathFindings(facts: Facts, target: string): readonly Finding[] {
  const config = configOf(facts, target);
  const wrong = config && wrongPathOf(config);
  const isAccepted = seriesOf(facts.instances, 'tandem_forward_samples_total', { target }).some(grew);
  if (wrong?.swallows !== true || !isAccepted) return [];
  return [
    failing(
      `The samples for ${target} are probably lost: ${wrong.problem}.`,
      `Correct the store’s url, and send them again with "tandem replay". ${wrong.remedy}`,
    ),
  ];
}

/** Two stores behind the same URL, each with instances of its own, look like one target that is being renamed. */
function sharedIdFindings({ instances }: Facts, target: string): readonly Finding[] {
  const all = seriesOf(instances, 'tandem_forward_target_id').map(({ labels }) => labels);
  const ids = all.filter((labels) => labels['target'] === target).map((labels) => labels['id']);
  // Only the first of the names has the finding.
  const later = all.flatMap(({ id, target: name = '' }) => (ids.includes(id) && name > target ? name : []));
  if (later.length === 0) return [];
  return [
    warning(
      `The stores ${listed([target, ...later])} have the same URL and settings, so they count as one, and share its samples.`,
      'That is right while a rename is rolled out. If they are different stores, give the newer one another name and a start_from, and run "tandem replay" for the other.',
    ),
  ];
}

/** A hosted store may drop old samples without saying so, so only the lag shows the loss. */
function ageLimitFindings(facts: Facts, target: string): readonly Finding[] {
  const config = configOf(facts, target);
  const limit = config && ageLimitOf(config);
  const lags = seriesOf(facts.instances, 'tandem_forward_lag_seconds', { target });
  if (limit === undefined || lags.every(({ value }) => value * 1000 <= limit.maxAgeMs)) return [];
  return [
    failing(
      `Store ${target} will have a gap: ${limit.text}, and it is further behind.`,
      'Fix the cause of the lag. Only another store can still take these samples, with "tandem replay".',
    ),
  ];
}

/** For each reason that loses samples against the operator's will: what has happened, and what to do. */
const DROPS: ReadonlyMap<string, readonly [string, string]> = new Map([
  ['refused', ['it has refused them', 'Remove the cause, and send them again with "tandem rejects retry".']],
  ['unreadable', ['their records cannot be read', 'Run "tandem rejects list" to see them.']],
  [
    'aggregate-out-of-order',
    [
      'they were older than the newest of their series, so no aggregate could have them',
      'Look for a sender whose clock went back. If senders do this on purpose, leave their metrics out of the entries.',
    ],
  ],
  [
    'aggregate-over-budget',
    [
      'their aggregates had no memory for new series, and their metric was not yet sent raw',
      'This ends by itself once the metric is raw. Remove the label that grew, or give Tandem more memory.',
    ],
  ],
  [
    'invalid-tenant',
    [
      'their label names no valid tenant',
      '"tandem rejects list" shows the values. Add them to the store’s tenant_from.map, and run "tandem rejects retry".',
    ],
  ],
  [
    'tenant-limit',
    [
      'their label names more tenants than tenant_from.max_tenants allows',
      '"tandem rejects list" shows the values. Raise the limit or add them to tenant_from.map, and run "tandem rejects retry".',
    ],
  ],
  ['too-old', ['they were too old', 'Raise or remove the store’s queue_config.sample_age_limit.']],
]);

const SECOND_WRITER =
  ' The store already has newer or other samples of these series. If that goes on, something else writes them too, such as a second Tandem with a log of its own, or a replica directly.';

/** Ingest finds the other Tandem by its metrics, where the senders scrape those. */
function otherWriterFindings({ instances }: Facts, target: string): readonly Finding[] {
  const found = seriesOf(instances, 'tandem_ingest_other_writer', { target });
  if (found.length === 0) return [];
  const all = (label: string): string => listed(found.map(({ labels }) => labels[label] ?? ''));
  return [
    failing(
      `A second Tandem with a log of its own also writes to ${target}, which gets samples and rule results twice.`,
      `It runs at ${all('other')}, and also takes the samples of ${all('cluster')}. Stop one of the two. To survive the loss of a machine, let both share a log on Kafka.`,
    ),
  ];
}

/** Says which samples the target will never have, and whether it takes any. */
export function dropFindings({ instances }: Facts, target: string): readonly Finding[] {
  const lately = (name: MetricName, labels = {}): boolean =>
    seriesOf(instances, name, { target, ...labels }).some(grew);
  const detail = seriesOf(instances, 'tandem_forward_refusal', { target })[0]?.labels['detail'];
  const answer = detail === undefined ? '' : `${IS_TAKEN.test(detail) ? SECOND_WRITER : ''} Its answer is: ${detail}`;
  const isPartial = lately('tandem_forward_unconfirmed_samples_total');
  const takesSome = lately('tandem_forward_samples_total');
  // A store that refuses a request may still keep a part of it, and few say so.
  const nothing = isPartial
    ? 'has refused every request, and may have taken nothing'
    : 'takes nothing: it refuses every sample';
  const findings = [...DROPS].flatMap(([reason, [cause, remedy]]) => {
    if (!lately('tandem_forward_dropped_samples_total', { reason })) return [];
    const isRefusal = reason === 'refused';
    const problem =
      isRefusal && !takesSome ? `Store ${target} ${nothing}.` : `Samples for ${target} were dropped: ${cause}.`;
    return { ...failing(problem, isRefusal ? remedy + answer : remedy), isLimited: takesSome };
  });
  if (!isPartial || (!takesSome && findings.length > 0)) return findings;
  const problem = `Samples for ${target} may be missing, because requests were refused in part.`;
  const remedy = `The store does not say how much it kept, so tandem_forward_unconfirmed_samples_total is an upper bound.${answer}`;
  return [...findings, { ...warning(problem, remedy), isLimited: takesSome }];
}

/** For each kind of what forward sets aside: what happens, and what to do. */
const ASIDE = [
  [
    'series',
    'refuses some series, which are set aside so that the others flow',
    'Their samples go to rejects. Remove the cause, or drop them with write_relabel_configs.',
  ],
  [
    'tenants',
    'refuses some tenants, which are set aside so that the others flow',
    'Their samples wait in the log, for as long as it retains them.',
  ],
] as const;

/** Names what a target will not take, in its own words. The names are in the remedy, because they keep changing. */
function asideFindings({ instances }: Facts, target: string): readonly Finding[] {
  return ASIDE.flatMap(([kind, problem, remedy]): Finding[] => {
    // Several instances can report the same metric or tenant.
    const byAnswer = new Map<string, Map<string, number>>();
    for (const { labels, value } of seriesOf(instances, 'tandem_forward_set_aside', { target, kind })) {
      const { tenant = '', metric = '', detail = '' } = labels;
      const name = kind === 'tenants' ? tenant : metric + (tenant === '' ? '' : ` of tenant ${tenant}`);
      const counts = byAnswer.get(detail) ?? new Map<string, number>();
      byAnswer.set(detail, counts.set(name, (counts.get(name) ?? 0) + value));
    }
    const sentences = [...byAnswer]
      .sort(([a], [b]) => Number(a === '') - Number(b === ''))
      .map(([detail, counts]) => {
        if (detail === '') return `And ${counts.get('') ?? 0} more.`;
        const names = [...counts].map(([name, count]) => (kind === 'tenants' ? name : `${name} (${count} series)`));
        return `${names.join(', ')}: "${detail}".`;
      });
    if (sentences.length === 0) return [];
    const named = `${remedy} ${sentences.join(' ')}`;
    return [{ ...warning(`Store ${target} ${problem}.`, named), isLimited: kind === 'series' }];
  });
}

/** Relabeling or a list of tenants that leaves nothing is a mistake, although each is meant to drop samples. */
function filterFindings({ instances }: Facts, target: string): readonly Finding[] {
  const hasSent = seriesOf(instances, 'tandem_forward_samples_total', { target }).some(({ value }) => value > 0);
  const keys = [
    ['relabeled', 'write_relabel_configs'],
    ['other-tenant', 'tenants'],
  ].flatMap(([reason = '', key = '']) =>
    seriesOf(instances, 'tandem_forward_dropped_samples_total', { target, reason }).some(grew) ? key : [],
  );
  if (hasSent || keys.length === 0) return [];
  const problem = `Store ${target} has got no sample yet, because its ${keys.join(' and ')} have left out all of them.`;
  return [warning(problem, 'Check that they let through what this store should have.')];
}

/** Rules are also of use without a target, because `/federate` serves their results. */
export function noTargetFindings(targets: readonly unknown[], hasRollups: boolean): readonly Finding[] {
  if (targets.length > 0 || hasRollups) return [];
  return [
    {
      health: 'warning',
      problem: 'No store is configured, so samples go nowhere.',
      remedy: 'Add your store’s remote-write URL to Tandem’s configuration, and reload.',
      paste: 'forward:\n  targets:\n    - name: store\n      url: http://store:9090/api/v1/write',
      link: '#/system',
    },
  ];
}
