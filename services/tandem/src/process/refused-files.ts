// Shows the files that a start has refused: in the log, as a metric and as an alert.
import { hostname } from 'node:os';

import type { FilesKind, LastGood } from '@tandem/admin/last-good';
import type { Trouble } from '@tandem/notifier';
import { gauge, type Logger, type Metrics } from '@tandem/runtime/telemetry';

export const REFUSED_FILE_METRICS = {
  refused: gauge({
    name: 'tandem_config_refused_at_start',
    help: 'Is 1 for the files (tandem, rules or alerts) that were invalid at the start, until a reload accepts them. What runs instead is last-good or nothing.',
    labels: ['files', 'runs'],
  }),
};

export interface LoadedFiles extends Pick<LastGood<unknown>, 'kind' | 'refusal'> {
  /** Whether the process reads these files only at its start. */
  readonly needsRestart?: boolean;
}

const NAMES: Readonly<Record<FilesKind, string>> = {
  tandem: 'its configuration',
  rules: 'its rule files',
  alerts: 'alertmanager.yml or its templates',
};

function remedyOf(needsRestart = false): string {
  return `Fix what "tandem check config" or "tandem check alerts" reports, and ${needsRestart ? 'restart' : 'reload'}.`;
}

export function logRefusal({ kind, refusal, needsRestart }: LoadedFiles, logger: Logger): void {
  if (refusal === undefined) return;
  const outcome = refusal.isStopped ? `without ${kind}` : 'with their last good version';
  logger.error(
    { files: kind, problem: refusal.problem, remedy: remedyOf(needsRestart) },
    `files are invalid, starting ${outcome}`,
  );
}

export function reportRefusals(all: readonly LoadedFiles[], metrics: Metrics, logger: Logger): void {
  const { refused } = metrics.instruments(REFUSED_FILE_METRICS);
  for (const files of all) logRefusal(files, logger);
  metrics.beforeRead(() => {
    refused.reset();
    for (const { kind, refusal } of all)
      if (refusal !== undefined) refused.set({ files: kind, runs: refusal.isStopped ? 'nothing' : 'last-good' }, 1);
  });
}

/** The problem is left out, because it can quote the file, and an alert is stored and sent to others. */
export function fileTroubles({ kind, refusal, needsRestart }: LoadedFiles): readonly Trouble[] {
  if (refusal === undefined) return [];
  const what = refusal.paths.length === 0 ? NAMES[kind] : refusal.paths.join(', ');
  const outcome = refusal.isStopped ? `It runs without ${kind}.` : 'The last good version runs.';
  return [
    {
      labels: { alertname: 'TandemFileRefused', severity: 'critical', files: kind, instance: hostname() },
      annotations: {
        summary: `Tandem could not load ${what} at its start.`,
        description: `${outcome} ${remedyOf(needsRestart)}`,
      },
    },
  ];
}
