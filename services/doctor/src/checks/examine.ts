import { examineLeases } from '../findings/stores.ts';
import type { Inspected } from '../installation.ts';
import { type Check, checkOf, outcomeOfStore, runCheck } from './check.ts';
import { checkConfiguration } from './configuration.ts';
import { locate, type Located } from './locate.ts';
import { checkLog } from './log.ts';
import { checkSecrets } from './secrets.ts';
import { checkTarget } from './target.ts';

interface ExamineOptions {
  readonly timeoutMs: number;
  /** Whether the user has named `storage.path` outside the file. */
  readonly isPathGiven: boolean;
}

/** Runs every check that the configuration allows. Never rejects. */
export async function examine(
  inspected: Inspected,
  { timeoutMs, isPathGiven }: ExamineOptions,
): Promise<readonly Check[]> {
  const configuration = await runCheck('configuration', timeoutMs, () => checkConfiguration(inspected));
  if (inspected.loaded === undefined) {
    return [configuration, checkOf('everything else', { skipped: 'needs a valid configuration' })];
  }
  const site = await checkSite(await locate(inspected.loaded, isPathGiven), timeoutMs);
  const secrets = await checkSecrets(inspected.loaded.installation, Date.now());
  const others = site.map((check) => withoutFindingsOf(secrets, check));
  return [configuration, ...secrets, ...others];
}

function withoutFindingsOf(earlier: readonly Check[], check: Check): Check {
  const told = new Set(earlier.flatMap(({ findings }) => findings.map(({ problem }) => problem)));
  const findings = check.findings.filter(({ problem }) => !told.has(problem));
  return findings.length === check.findings.length ? check : checkOf(check.name, { ...check, findings });
}

async function checkSite(located: Located, timeoutMs: number): Promise<readonly Check[]> {
  const { installation } = located;
  const checks = await Promise.all([
    checkLog(located, timeoutMs),
    examineLeases(installation, timeoutMs).then((store) => checkOf('leases', outcomeOfStore(store))),
    ...installation.config.forward.targets.map(async (target) =>
      checkOf(`target ${target.name}`, await checkTarget(target, installation, timeoutMs)),
    ),
  ]);
  return checks.flat();
}
