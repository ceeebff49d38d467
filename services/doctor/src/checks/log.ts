// Opens the log, and runs the checks that need it.
import { within } from '@tandem/admin/deadline';
import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import { formatBytes } from '@tandem/api/format';
import { LogError } from '@tandem/log';
import type { EmbeddedLog } from '@tandem/log/embedded';
import { describeError } from '@tandem/runtime/errors';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { damageFindings } from '../findings/log-space.ts';
import { examineDisk, examineLog, logFinding } from '../findings/stores.ts';
import type { OpenLog } from '../installation.ts';
import { checkAlertsOnly } from './alerts-only.ts';
import { type Check, checkOf, type Outcome, outcomeOfStore, runCheck } from './check.ts';
import { checkContents, CHECKS } from './contents.ts';
import { leftoverFindings } from './leftover-log.ts';
import { type Located, outOfSight } from './locate.ts';
import { spreadFindings } from './spread.ts';

const CHECK_ACCESS = 'Run doctor with the services’ version and as their user. If the log is large, raise --timeout.';

/** Never rejects. */
export async function checkLog(located: Located, timeoutMs: number): Promise<readonly Check[]> {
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
    const isUnfit =
      error instanceof LogError && ['misconfigured', 'earlier-format', 'later-format'].includes(error.reason);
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
    ...(examined.isReadable ? await within(timeoutMs, () => leftoverFindings(open)).catch(() => []) : []),
  ];
  const ofAlerts =
    examined.isReadable || driver === undefined
      ? undefined
      : await within(timeoutMs, () => checkAlertsOnly(located, open, timeoutMs)).catch(() => undefined);
  const checks = examined.isReadable
    ? [checkOf('log', outcomeOfStore({ ...examined, findings })), ...(await checkContents(located, open, timeoutMs))]
    : (ofAlerts ?? [...withoutLog(outcomeOfStore(examined))]);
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
  const skipped = Object.keys(CHECKS).map((name) => checkOf(name, { skipped: 'needs the log' }));
  return [checkOf('log', outcome), ...skipped];
}
