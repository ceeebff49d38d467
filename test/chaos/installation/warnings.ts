// What `tandem doctor` and the shipped alerts say about the installation while it runs.
import { join } from 'node:path';

import { launchPrometheus, type Peer, ROOT, runTandem, type TandemPeer } from '@tandem/testing';

import type { Span } from '../../harness/data/samples.ts';
import { FAST_DISCOVERY } from '../../harness/stage/prometheus.ts';

/** One look at the installation. It takes some seconds, because `doctor` watches the samples flow. */
export interface Checkup extends Span {
  /** The problems that `doctor` names. */
  readonly problems: readonly string[];
  readonly alerts: readonly ShippedAlert[];
}

export interface ShippedAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly state: 'pending' | 'firing';
  readonly activeAt: string;
}

interface DoctorReport {
  readonly checks: readonly { readonly findings: readonly { readonly problem: string }[] }[];
}

const SHIPPED_RULES = join(ROOT, 'deploy/prometheus/tandem.rules.yml');

/** Starts a Prometheus that scrapes only Tandem, and evaluates the shipped alerts. */
export function launchMonitor(tandem: TandemPeer): Promise<Peer> {
  const config = JSON.stringify({
    global: { scrape_interval: '15s', evaluation_interval: '15s' },
    rule_files: [SHIPPED_RULES],
    scrape_configs: [{ job_name: 'tandem', static_configs: [{ targets: [new URL(tandem.url).host] }] }],
  });
  return launchPrometheus({ name: 'monitor', config, flags: FAST_DISCOVERY });
}

export async function checkUp(tandem: TandemPeer, monitor: Peer): Promise<Checkup> {
  const fromMs = Date.now();
  const { output } = await runTandem(['doctor', '--json', '--config.file=up.yaml'], { cwd: tandem.dir });
  const problems = problemsIn(output);
  const response = await fetch(`${monitor.url}/api/v1/alerts`, { signal: AbortSignal.timeout(60_000) });
  const { data } = (await response.json()) as { data: { alerts: readonly ShippedAlert[] } };
  return { fromMs, toMs: Date.now(), problems, alerts: data.alerts };
}

/** Output that is no report counts as a problem, so that the run goes on and its finding quotes it. */
function problemsIn(output: string): readonly string[] {
  try {
    const { checks } = JSON.parse(output) as DoctorReport;
    return checks.flatMap(({ findings }) => findings.map(({ problem }) => problem));
  } catch {
    return [output];
  }
}
