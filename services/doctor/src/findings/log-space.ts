// What the embedded log's size and damage mean for the operator. Only a running process knows the rates.
import { describeDamage, REPAIR_REMEDY } from '@tandem/admin/log/damage';
import { replayableFromMs } from '@tandem/admin/log/embedded';
import { type Instance, type InstanceSeries, largest } from '@tandem/admin/status/instances';
import { formatTimeAndAge } from '@tandem/admin/text/times';
import { firstFew } from '@tandem/admin/text/words';
import type { Finding } from '@tandem/api/common';
import { formatBytes, formatSeconds } from '@tandem/api/format';
import type { Facts } from '@tandem/api/system';
import { backlogMsOnKafka } from '@tandem/log';
import type { Damage, LogUsage } from '@tandem/log/embedded';

import type { DoctorConfig } from '../config.ts';
import type { MetricName } from '../reported-metrics.ts';
import { grew, listed, seriesOf } from './facts.ts';
import { failing, warning } from './finding.ts';

/** The shipped alert has the same limit. */
const SHORT_OUTAGE_SECONDS = 3600;
const ENLARGE = 'enlarge the volume or storage.max_size';

/** The process that runs forward knows best which consumers there are. */
function figuresOf(instances: readonly Instance[], name: MetricName): readonly InstanceSeries[] {
  const all = seriesOf(instances, name);
  const ofForward = all.filter(({ instance }) => instance.report.services.includes('forward'));
  return ofForward.length > 0 ? ofForward : all;
}

export function spaceFacts(
  { stream }: DoctorConfig,
  usage: LogUsage,
  instances: readonly Instance[],
  nowMs: number,
): Facts {
  const fromMs = replayableFromMs(usage, stream.kafka.topic_prefix);
  const undelivered = largest(figuresOf(instances, 'tandem_log_undelivered_bytes'));
  const rates = seriesOf(instances, 'tandem_log_appended_bytes_total').map(({ perSecond }) => perSecond);
  const outageSeconds = largest(figuresOf(instances, 'tandem_log_bridgeable_outage_seconds')) ?? Infinity;
  const running: Facts =
    undelivered === null
      ? []
      : [
          ['Undelivered', formatBytes(undelivered)],
          ['Growth', `${formatBytes(Math.max(0, ...rates) * 3600)} an hour`],
        ];
  return [
    ['Size', `${formatBytes(usage.bytes)}, full at ${describeLimit(usage)}`],
    ...running,
    ['Replay reaches back to', fromMs === undefined ? 'the first sample' : formatTimeAndAge(fromMs, nowMs)],
    ['Bridges an outage of', describeOutage(outageSeconds, stream)],
  ];
}

function describeLimit({ limitBytes, maxBytes }: LogUsage): string {
  if (maxBytes === undefined) return formatBytes(limitBytes);
  const working = `${formatBytes(maxBytes - limitBytes)} of working space`;
  return `${formatBytes(limitBytes)} (storage.max_size of ${formatBytes(maxBytes)}, less ${working})`;
}

function describeOutage(seconds: number, stream: DoctorConfig['stream']): string {
  if (seconds === Infinity) return 'unknown length, as no samples arrive';
  const retentionSeconds = stream.samples_retention_time / 1000;
  const bySize = stream.samples_retention_size === undefined ? '' : ', or less by stream.samples_retention_size';
  return seconds < retentionSeconds || stream.keep_backlog === true
    ? `${formatSeconds(seconds)} at today’s rate, until it is full${bySize}`
    : `${formatSeconds(retentionSeconds)}, its retention time${bySize}`;
}

/** Says roughly how long the log keeps what some stores have not taken. It is "" if that is unknown, or over. */
export function logLasting(
  { config: { stream }, instances }: { readonly config: DoctorConfig; readonly instances: readonly Instance[] },
  targets: readonly string[],
): string {
  const worst = (name: MetricName): number =>
    largest(targets.flatMap((target) => seriesOf(instances, name, { target }))) ?? 0;
  const lagSeconds = worst('tandem_forward_lag_seconds');
  const usedShare = stream.samples_retention_size === undefined ? 0 : worst('tandem_forward_retention_used_ratio');
  const isKeptLonger = stream.driver === 'embedded' && stream.keep_backlog === true;
  const backlogMs = stream.driver === 'kafka' ? backlogMsOnKafka(stream) : stream.samples_retention_time;
  const seconds = Math.min(
    isKeptLonger ? Infinity : backlogMs / 1000 - lagSeconds,
    usedShare === 0 ? Infinity : lagSeconds / usedShare - lagSeconds,
    largest(figuresOf(instances, 'tandem_log_bridgeable_outage_seconds')) ?? Infinity,
  );
  return targets.length > 0 && seconds > 0 && seconds < Infinity ? `The log lasts for ${roughly(seconds)}.` : '';
}

function roughly(seconds: number): string {
  const hours = seconds / 3600;
  if (hours >= 30 * 24) return 'over a month';
  if (hours >= 48) return `about ${Math.round(hours / 24)} more days`;
  if (hours >= 2) return `about ${Math.round(hours)} more hours`;
  return seconds < 600 ? 'less than ten more minutes' : `about ${10 * Math.round(seconds / 600)} more minutes`;
}

/** The figures are in the remedies, because a problem can become the verdict, which must not keep changing. */
export function spaceFindings({ stream, storage }: DoctorConfig, instances: readonly Instance[]): readonly Finding[] {
  const paths = seriesOf(instances, 'tandem_log_disk_full').filter(({ value }) => value > 0);
  if (paths.length > 0) {
    const path = listed(paths.map(({ labels }) => labels['path'] ?? ''));
    const consumers = figuresOf(instances, 'tandem_log_waits_for')[0]?.labels['consumers'];
    const [full, makeRoom] =
      storage.max_size === undefined
        ? [`The disk of ${path}`, 'Free space on it, or enlarge it.']
        : [`The log in ${path}`, 'Raise storage.max_size, and check that the disk has that much room.'];
    const [problem, remedy] =
      consumers === undefined
        ? [`${full} is full, so samples wait at their senders.`, makeRoom]
        : [
            `The log in ${path} is full and waits for ${consumers}, so samples wait at their senders.`,
            `Bring that back or remove it from the configuration, or ${ENLARGE}.`,
          ];
    const after = 'Writes resume by themselves, and Prometheus retries for about two hours.';
    return [failing(problem, `${remedy} ${after}`)];
  }
  const findings: Finding[] = [];
  const seconds = largest(figuresOf(instances, 'tandem_log_bridgeable_outage_seconds')) ?? Infinity;
  if (seconds < SHORT_OUTAGE_SECONDS) {
    findings.push(
      warning(
        'The log has room for less than an hour of samples that no store takes.',
        `It would be full in ${formatSeconds(seconds)} at today’s rate. Bring back a store that is behind, or ${ENLARGE}.`,
      ),
    );
  }
  if (seriesOf(instances, 'tandem_log_freed_needed_bytes_total').some(grew)) {
    findings.push(
      warning(
        'The log is so short of space that it frees rejects, or the history of samples, notifications and commands.',
        `This loses no undelivered sample, but a failover or restart can leave a gap or pause rules. To keep them, ${ENLARGE}.`,
      ),
    );
  }
  const trimmedSeconds = largest(seriesOf(instances, 'tandem_rollup_long_window_trimmed_seconds')) ?? 0;
  if (trimmedSeconds > 0) {
    findings.push(
      warning(
        'The long windows of rules do not fit the log, so they have lost their oldest samples.',
        `The longest lacks its first ${formatSeconds(trimmedSeconds)}, so its results are wrong. Shorten it, select fewer series, or ${roomForWindows(stream)}.`,
      ),
    );
  }
  return [...findings, ...shortLogFindings(instances)];
}

function shortLogFindings(instances: readonly Instance[]): readonly Finding[] {
  const roomSeconds = largest(figuresOf(instances, 'tandem_log_history_room_seconds')) ?? Infinity;
  const [longest] = seriesOf(instances, 'tandem_rollup_lookback_seconds').toSorted((a, b) => b.value - a.value);
  if (longest === undefined || longest.value <= roomSeconds) return [];
  const { rule = '', rule_group: group = '' } = longest.labels;
  return [
    warning(
      `The volume is too small for the rule ${rule} of ${group}.`,
      `It looks back ${formatSeconds(longest.value)}, and the log holds ${formatSeconds(roomSeconds)} at today’s rate. After a restart or reload, such rules record nothing and may page late until their windows have filled. Shorten their ranges, or ${ENLARGE}.`,
    ),
  ];
}

function roomForWindows({ driver, windows_retention_size: limit }: DoctorConfig['stream']): string {
  const raise = 'raise stream.windows_retention_size';
  if (driver === 'kafka') return raise;
  return limit === undefined ? ENLARGE : `${raise} and ${ENLARGE}`;
}

export function damageFindings(damage: readonly Damage[]): readonly Finding[] {
  if (damage.length === 0) return [];
  const where = firstFew(damage.map(describeDamage), 3, '; ');
  return [
    failing('The log is damaged, and what cannot be read is skipped.', `${REPAIR_REMEDY} The damage is in ${where}.`),
  ];
}
