import { CommandExit } from '@tandem/admin/command-exit';
import { readValue } from '@tandem/admin/operation/arguments';
import type { Answer } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { Refused } from '@tandem/admin/refused';
import { formatTable } from '@tandem/admin/terminal/output';
import { formatSeries } from '@tandem/admin/text/series';
import { formatSpan, formatTime, NOTHING } from '@tandem/admin/text/times';
import { counted, printable } from '@tandem/admin/text/words';
import type { AlertWhy } from '@tandem/api/why';
import { runApart, RunningRules } from '@tandem/rule-tools';
import { createLogger } from '@tandem/runtime/telemetry';

import { withLog } from '../context.ts';
import type { DoctorHost } from '../installation.ts';
import { explainAlert } from '../why-alert/explain-alert.ts';
import { readAlert } from '../why-alert/question.ts';
import type { WHY } from './parameters.ts';

/** Runs `tandem rules why`. The exit code does not depend on the answer. */
export async function why(args: Arguments<typeof WHY>, host: DoctorHost): Promise<Answer> {
  const { nowMs } = args;
  const alert = alertOf(args);
  const installation = host.installation();
  const { config } = installation;
  const tenant =
    args.tenant ??
    (alert.tenant === undefined ? config.ingest.default_tenant : readValue('tenant', '--tenant', alert.tenant));
  const logger = createLogger({ level: 'warn', format: config.log.format });
  const result = await withLog(installation, logger, async (context) => {
    const { log, stopping } = context;
    const running = await new RunningRules(context).current();
    return explainAlert(
      { log, config, running, nowMs, replay: (request) => runApart(log, { name: 'replay', request }, stopping) },
      { ...alert, id: undefined, tenant, atMs: Math.min(nowMs, args.atMs) },
    );
  });
  return { result, text: whyText(result), notes: result.notes.map(printable) };
}

function alertOf({ name, labels }: Arguments<typeof WHY>): ReturnType<typeof readAlert> {
  try {
    return name.includes('=') ? readAlert('', [name, ...labels]) : readAlert(name, labels);
  } catch (error) {
    throw error instanceof Refused ? CommandExit.usage(error.message) : error;
  }
}

export function whyText(answer: AlertWhy): string {
  const { name, tenant, cause, verdict, rules, alert, runs, others, otherCount, delivery } = answer;
  const labelsOf = ({ labels }: AlertWhy['others'][number]): string =>
    formatSeries(labels.map(([label, value]) => ({ name: label, value })));
  const timeOf = (timeMs: number | null): string => formatTime(timeMs);
  const evaluations = (alert?.evaluations ?? []).map(({ timeMs, state, value, recordedAtMs, error }) => [
    timeOf(timeMs),
    error === '' ? state : `${state}, failed`,
    value ?? NOTHING,
    formatSpan(recordedAtMs - timeMs),
  ]);
  const omitted =
    alert !== null && alert.count > evaluations.length ? ['These are the first and the last of each state.'] : [];
  const series = runs.flatMap((run) => run.series.map(({ last, min, max, name: text }) => [last, min, max, text]));
  const episodes = others.map((each) => [
    ...[each.activeAtMs, each.firedAtMs, each.endedAtMs].map(timeOf),
    labelsOf(each),
  ]);
  return [
    `${printable(`${name}${alert === null ? '' : labelsOf(alert)} of the tenant ${tenant}`)}: ${cause === 'told' ? 'notified' : cause}\n${printable(verdict)}`,
    ...section('Rule', rules.map(ruleText)),
    ...section('Evaluations', [...table(['TIME', 'STATE', 'VALUE', 'RECORDED AFTER'], evaluations), ...omitted]),
    ...section(
      `Values from ${timeOf(runs[0]?.fromMs ?? null)} to ${timeOf(runs[0]?.toMs ?? null)}`,
      table(['LAST', 'MIN', 'MAX', 'SERIES'], series),
    ),
    ...section('Samples', supplierLines(answer)),
    ...section('Notifications', delivery?.steps.map(printable) ?? []),
    ...section(counted(otherCount, 'other alert'), table(['PENDING', 'FIRING', 'ENDED', 'LABELS'], episodes)),
  ].join('\n\n');
}

function ruleText({ file, group, expression, forSeconds }: AlertWhy['rules'][number]): string {
  const held = forSeconds > 0 ? `, for ${formatSpan(forSeconds * 1000)}` : '';
  return printable(`${expression.replaceAll(/\s*\n\s*/gu, ' ')}${held} (group ${group} of ${file})`);
}

function supplierLines({ suppliers, elections }: AlertWhy): readonly string[] {
  const rows = suppliers.map(({ cluster, replica, samples, firstMs, lastMs }) => [
    cluster || NOTHING,
    replica || NOTHING,
    String(samples),
    formatTime(firstMs),
    formatTime(lastMs),
  ]);
  const hint = suppliers.some(({ cluster }) => cluster !== '') ? ['"tandem ha explain" follows a single sample.'] : [];
  return [...table(['CLUSTER', 'REPLICA', 'SAMPLES', 'FIRST', 'LAST'], rows), ...elections.map(printable), ...hint];
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
  return rows.length === 0 ? [] : formatTable(head, rows).split('\n');
}

function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [[title, ...lines.map((line) => `  ${line}`)].join('\n')];
}
