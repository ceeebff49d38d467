import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { parse } from 'yaml';

interface Group {
  readonly name: string;
  readonly rules: readonly object[];
}

/** What each cluster runs unless a folder of rules is given. */
const OWN: readonly Group[] = [
  {
    name: 'general',
    rules: [
      { alert: 'Watchdog', expr: 'vector(1)' },
      { alert: 'ScrapeFails', expr: 'up == 0', for: '1m' },
      { alert: 'NoControllerManager', expr: 'absent(up{job="kube-controller-manager"})', for: '2m' },
      { alert: 'FewPods', expr: 'count(kube_pod_info) < 6', for: '1m' },
    ],
  },
  {
    name: 'nodes',
    rules: [
      { record: 'instance:busy:rate1m', expr: 'sum by (instance) (rate(node_cpu_seconds_total{mode="user"}[1m]))' },
      { alert: 'NodeBusy', expr: 'instance:busy:rate1m > 0.9', for: '1m' },
      { alert: 'TextfileBroken', expr: 'node_textfile_scrape_error == 1' },
      { alert: 'ManyConnections', expr: 'node_nf_conntrack_entries / node_nf_conntrack_entries_limit > 0.8' },
      { alert: 'BackupFailed', expr: 'kube_job_failed > 0', for: '30s' },
    ],
  },
];

/** This alert concerns a missing cluster alone, so Tandem must not begin it. */
export const ABOUT_MISSING = 'FleetLacksCluster';

const ACROSS: readonly Group[] = [
  {
    name: 'across',
    rules: [
      { alert: 'FleetTextfilesBroken', expr: 'sum(node_textfile_scrape_error) >= 3' },
      { alert: 'FleetManyConnections', expr: 'count by (cluster) (node_nf_conntrack_entries > 800) >= 2', for: '30s' },
      { record: 'cluster:failed_disks:sum', expr: 'sum by (cluster) (node_md_disks{state="failed"})' },
      { alert: 'FleetDisksFailed', expr: 'cluster:failed_disks:sum >= 2' },
      // Only a cut could make these two fire.
      { alert: 'FleetTooSmall', expr: 'count(up{job="apiserver"}) < 2', for: '2m' },
      { alert: ABOUT_MISSING, expr: 'absent(up{job="apiserver",cluster=~"ap|north"})', for: '2m' },
    ],
  },
];

/** A regular expression for the metric names that the cross-cluster rules select. */
export const READ_ACROSS = 'up|node_textfile_scrape_error|node_nf_conntrack_entries|node_md_disks';

export interface RuleFiles {
  readonly perCluster: readonly string[];
  readonly across: string;
  /** The number of rules for each cluster. */
  readonly count: number;
}

/** Writes plain rule files into `dir`, because Prometheus does not read a `PrometheusRule`. */
export function writeRules(dir: string, folder: string | undefined): RuleFiles {
  const write = (name: string, groups: readonly Group[]): string => {
    const file = join(dir, `rules-${name}.yml`);
    writeFileSync(file, JSON.stringify({ groups }));
    return file;
  };
  const files = folder === undefined ? [OWN] : readGroups(folder);
  return {
    perCluster: files.map((groups, index) => write(String(index), groups)),
    across: write('across', ACROSS),
    count: files.flat().flatMap(({ rules }) => rules).length,
  };
}

function readGroups(folder: string): readonly (readonly Group[])[] {
  const names = readdirSync(folder).filter((name) => /\.ya?ml$/u.test(name));
  return names.flatMap((name) => {
    const file = parse(readFileSync(join(folder, name), 'utf8')) as { groups?: Group[]; spec?: { groups?: Group[] } };
    const groups = file.spec?.groups ?? file.groups;
    return groups === undefined ? [] : [groups];
  });
}
