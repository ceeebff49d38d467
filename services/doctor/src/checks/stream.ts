// The checks that read the log.
import { within } from '@tandem/admin/deadline';
import { groupBy } from '@tandem/admin/group-by';
import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import type { Instances } from '@tandem/admin/status/instances';
import type { Finding } from '@tandem/api/common';
import { auditScope, formatBytes, formatSeconds, plural } from '@tandem/api/format';
import type { Pair, PairAudit } from '@tandem/api/pairs';
import { LogError } from '@tandem/log';
import type { EmbeddedLog } from '@tandem/log/embedded';
import { haTopics, MAX_LISTED, pairFindings, PairsReader, type PairsSnapshot } from '@tandem/pairs';
import { describeError } from '@tandem/runtime/errors';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import type { DoctorConfig } from '../config.ts';
import { withContext } from '../context.ts';
import {
  clockFindings,
  differenceFindings,
  instanceClockFindings,
  rollbackFindings,
} from '../findings/compare-instances.ts';
import { reportedFacts } from '../findings/facts.ts';
import { judgeOverview, notCheckedYet, uncheckedOf } from '../findings/judge-overview.ts';
import { damageFindings, spaceFacts, spaceFindings } from '../findings/log-space.ts';
import { examineDisk, examineLog, logFinding } from '../findings/stores.ts';
import type { DoctorContext, OpenLog } from '../installation.ts';
import { type ConsumerLag, measureLag } from '../lag/measure-lag.ts';
import { type Check, checkOf, type Outcome, outcomeOfStore, runCheck } from './check.ts';
import { measureClock } from './clock.ts';
import type { Located } from './locate.ts';
import { spreadFindings } from './spread.ts';

const CHECK_ACCESS = 'Run doctor with the services’ version and as their user. If the log is large, raise --timeout.';
const OLDER_FORMAT: Finding = {
  health: 'warning',
  problem: 'The log has the format of an older version, so a temporary copy of it was examined.',
  remedy:
    'The first start of this version converts it for good. To be able to go back, copy the folder with "cp -a" first.',
};

function outOfSight(signOfLife: string, obstacle: string): Outcome {
  const remedy =
    'Run doctor where the service runs, such as in its container, with its configuration, flags and version. On Kafka, it needs the topic instances.';
  return { unknown: { problem: `${signOfLife}, but ${obstacle}.`, remedy } };
}

/** Never rejects. */
export async function checkStream(located: Located, timeoutMs: number): Promise<readonly Check[]> {
  const { installation, signOfLife } = located;
  const { config } = installation;
  if (installation.isLogMissing()) {
    if (signOfLife !== undefined)
      return withoutLog(outOfSight(signOfLife, `there is no log in ${JSON.stringify(config.storage.path)}`));
    const problem = `There is no log in ${JSON.stringify(config.storage.path)}.`;
    const remedy = 'Tandem creates it when it first starts. If it has run before, check storage.path.';
    return withoutLog({ summary: 'embedded', findings: [{ health: 'warning', problem, remedy }] });
  }
  let open: OpenLog;
  try {
    // Kafka's driver gives up first, because its error names the cause.
    open = await within(timeoutMs, () => installation.openLog(NO_LOGGER, Math.ceil(timeoutMs / 2)));
  } catch (error) {
    const { driver } = config.stream;
    const disk = driver === 'embedded' ? (await examineDisk(config, timeoutMs)).findings : [];
    const finding = logFinding(config, error);
    // That this command cannot read the folder, or not in time, says nothing about the services.
    const isUnfit = error instanceof LogError && error.reason === 'misconfigured';
    if (driver === 'embedded' && !isUnfit && disk.every(({ health }) => health !== 'failing')) {
      const problem = `The log cannot be read from here: ${describeError(error)}.`;
      return withoutLog({ unknown: { problem, remedy: CHECK_ACCESS } });
    }
    return withoutLog({ summary: driver, findings: [finding, ...disk] });
  }
  const { log } = open;
  const examined = await examineLog(installation, log, timeoutMs);
  const driver = embeddedDriverOf(log);
  const findings = [
    ...examined.findings,
    ...spreadFindings(config.stream.spread, open.config.stream.spread),
    ...(driver?.isCopy === true ? [OLDER_FORMAT] : []),
  ];
  const checks = examined.isReadable
    ? [checkOf('log', outcomeOfStore({ ...examined, findings })), ...(await checkContents(located, open, timeoutMs))]
    : [...withoutLog(outcomeOfStore(examined))];
  // This comes last, so that it includes the damage that the other checks have met.
  if (driver !== undefined)
    checks.splice(1, 0, await runCheck('checksums', timeoutMs, () => verify(driver, timeoutMs)));
  await within(timeoutMs, () => log.close()).catch(() => undefined);
  return checks;
}

/** Reads for a third of the timeout, which leaves time for the file that it is in. */
async function verify(driver: EmbeddedLog, timeoutMs: number): Promise<Outcome> {
  const signal = AbortSignal.timeout(Math.ceil(timeoutMs / 3));
  const { checkedBytes, totalBytes, damage } = await driver.verify({ signal });
  const summary =
    checkedBytes < totalBytes
      ? `read the newest ${formatBytes(checkedBytes)} of ${formatBytes(totalBytes)}; "tandem log verify" reads all`
      : `read all ${formatBytes(totalBytes)}`;
  return { summary, findings: damageFindings(damage) };
}

function withoutLog(outcome: Outcome): readonly Check[] {
  const skipped = ['lag', 'instances', 'clocks', 'senders', 'audit', 'samples'].map((name) =>
    checkOf(name, { skipped: 'needs the log' }),
  );
  return [checkOf('log', outcome), ...skipped];
}

async function checkContents(
  { installation, signOfLife }: Located,
  open: OpenLog,
  timeoutMs: number,
): Promise<Check[]> {
  const { log, config } = open;
  // Ages are measured in the log's time, so that a wrong clock here does not make everything else look late.
  const offsetMs = await within(timeoutMs, () => measureClock(installation.instancesTopic(log), timeoutMs)).catch(
    () => undefined,
  );
  const now = (): number => Date.now() - (offsetMs ?? 0);
  const driver = embeddedDriverOf(log);
  const refusesWrites = driver !== undefined && (await examineDisk(config, timeoutMs)).refusesWrites;
  const check = (context: DoctorContext): Promise<Check[]> => {
    const common = { now, signal: context.stopping };
    const instances = context.instances();
    const topics = haTopics(config.stream.kafka.topic_prefix);
    const pairs = new PairsReader({ ...common, log, topics, timeoutMs, instances: () => instances }).read();
    return Promise.all([
      ...(driver === undefined
        ? []
        : [runCheck('space', timeoutMs, async () => judgeSpace(config, driver, await instances))]),
      runCheck('lag', timeoutMs, async () => judgeLag(await measureLag(log, config, common))),
      runCheck('instances', timeoutMs, async () => judgeInstances(config, signOfLife, await instances, refusesWrites)),
      runCheck('clocks', timeoutMs, async () =>
        judgeClocks(offsetMs, await instances, (await pairs.catch(() => undefined))?.pairs ?? []),
      ),
      runCheck('senders', timeoutMs, () => pairs.then(judgeSenders)),
      runCheck('audit', timeoutMs, async () => judgeAudit(config, await pairs)),
      runCheck('samples', timeoutMs, async () => judgeSamples(config, await instances)),
    ]);
  };
  return withContext(installation, open, check, now);
}

function judgeSpace(config: DoctorConfig, driver: EmbeddedLog, { instances }: Instances): Outcome {
  const facts = spaceFacts(config, driver.usage(), instances, Date.now());
  const summary = facts.map(([name, value]) => `${name.toLowerCase()} ${value}`).join('; ');
  return { summary, findings: spaceFindings(instances) };
}

function judgeLag(lags: readonly ConsumerLag[]): Outcome {
  const findings = lags.flatMap(({ name, topic, seconds, cells }): readonly Finding[] => {
    const late = cells.filter(({ health }) => health === 'warning' || health === 'failing');
    if (late.length === 0) return [];
    const where = `${late.length} of ${plural(cells.length, 'partition')} of ${topic}`;
    return [
      {
        health: late.some(({ health }) => health === 'failing') ? 'failing' : 'warning',
        problem: `The consumer ${name} is up to ${formatSeconds(seconds)} behind, in ${where}.`,
        remedy: 'Check that the service runs and that nothing holds it up, before retention removes what is waiting.',
      },
    ];
  });
  const worst = [...groupBy(lags, ({ name }) => name)].map(
    ([name, topics]) => `${name} ${formatSeconds(Math.max(...topics.map(({ seconds }) => seconds)))}`,
  );
  return { summary: worst.join(', '), findings };
}

function judgeInstances(
  config: DoctorConfig,
  signOfLife: string | undefined,
  reports: Instances,
  refusesWrites: boolean,
): Outcome {
  const { instances, problem } = reports;
  if (refusesWrites && (instances.length === 0 || instances.some(({ isSilent }) => isSilent))) {
    return { skipped: 'they cannot report while the log’s disk refuses writes; ask their /-/ready' };
  }
  if (signOfLife !== undefined && problem?.kind !== 'away' && instances.length === 0) {
    return outOfSight(
      signOfLife,
      problem === null ? 'no instance reports to this log' : `its reports cannot be read: ${problem.message}`,
    );
  }
  if (problem === null && instances.length === 0) {
    const remedy = 'Start "tandem up", or each service. Instances of an earlier version do not report.';
    return { summary: 'none', findings: [{ health: 'warning', problem: 'No instance reports to this log.', remedy }] };
  }
  const running = instances.filter(({ isSilent }) => !isSilent);
  const services = [...new Set(running.flatMap(({ report }) => report.services))];
  const ofSpace = new Set(spaceFindings(instances).map((finding) => finding.problem));
  const reported = judgeOverview(reportedFacts(config, reports)).findings.filter((one) => !ofSpace.has(one.problem));
  const findings = [
    ...reported,
    ...differenceFindings(instances),
    ...rollbackFindings(instances, config.stream.spread),
  ];
  return { summary: `${running.length} running${services.length > 0 ? ` (${services.join(', ')})` : ''}`, findings };
}

/** That nothing is wrong does not mean that anything works, so this check passes only on samples that were seen. */
function judgeSamples(config: DoctorConfig, reports: Instances): Outcome {
  const unchecked = uncheckedOf(reportedFacts(config, reports));
  if (unchecked.length > 0) return { skipped: notCheckedYet(unchecked) };
  return { summary: 'seen to arrive, be deduplicated and be taken by every target', findings: [] };
}

function judgeClocks(offsetMs: number | undefined, { instances }: Instances, pairs: readonly Pair[]): Outcome {
  const findings = [
    ...clockFindings('this machine', offsetMs ?? null),
    ...instanceClockFindings(instances),
    ...pairFindingsOn(pairs, 'clocks'),
  ];
  if (offsetMs === undefined && findings.length === 0) return { skipped: 'needs an instance that reports to the log' };
  const compared = [plural(instances.length, 'instance'), `the senders of ${plural(pairs.length, 'cluster')}`];
  return { summary: `${offsetMs === undefined ? '' : 'this machine, '}${compared.join(' and ')}`, findings };
}

function judgeSenders({ pairs, counts, strays }: PairsSnapshot): Outcome {
  if (pairs.length + strays.length === 0) return { skipped: 'no sender with both labels has been seen' };
  const summary = `${plural(counts.clusters, 'cluster')} with ${plural(counts.replicas, 'replica')}`;
  return { summary, findings: [...pairFindingsOn(pairs, 'senders'), ...strays] };
}

export function judgeAudit({ dedup }: DoctorConfig, { pairs, auditOf }: PairsSnapshot): Outcome {
  const audits = pairs.flatMap((pair) => auditOf(pair) ?? []);
  if (audits.length === 0) return judgeUnaudited(dedup);
  const sum = (valueOf: (audit: PairAudit) => number): number => audits.reduce((all, one) => all + valueOf(one), 0);
  const faults = sum((audit) => audit.faults);
  const checkedMs = sum((audit) => audit.checkedMs);
  const seriesShare = checkedMs === 0 ? 1 : sum((audit) => audit.seriesShare * audit.checkedMs) / checkedMs;
  const scope = auditScope({ checkedMs: checkedMs / audits.length, seriesShare });
  const clusters = `${audits.length} of ${plural(pairs.length, 'cluster')}`;
  const off = dedup.audit ? '' : 'switched off; before that, ';
  const summary = `${off}${faults === 0 ? 'no gap' : plural(faults, 'fault')} in ${clusters} (${scope})`;
  const differing = audits.flatMap(({ findings }) => findings);
  const more = differing.length > MAX_LISTED ? `; targets differ by replica in ${differing.length} clusters` : '';
  return { summary: summary + more, findings: [...pairFindingsOn(pairs, 'audit'), ...differing.slice(0, MAX_LISTED)] };
}

/** A result is waited for only if the settings lead to one. */
function judgeUnaudited(dedup: DoctorConfig['dedup']): Outcome {
  if (!dedup.audit) return { summary: 'switched off', findings: [] };
  if (dedup.audit_budget === 0) return { summary: 'set to check only around elections', findings: [] };
  return { skipped: 'not checked yet' };
}

/** The checks that have a verdict of their own. The others are those of `senders`. */
const CHECK_OF: Readonly<Record<string, string>> = { 'clock ahead': 'clocks', gaps: 'audit' };

function pairFindingsOn(pairs: readonly Pair[], check: string): readonly Finding[] {
  return pairFindings(
    pairs.map((pair) => ({
      ...pair,
      findings: pair.findings.filter(({ verdict }) => (CHECK_OF[verdict] ?? 'senders') === check),
    })),
  );
}
