import { type AdminContext, oncePerProcess } from '@tandem/admin/context';
import type { Instances } from '@tandem/admin/status/instances';
import { counted } from '@tandem/admin/text/words';
import { hasRollups, type RollupConfig, unpackRules } from '@tandem/rollup/setup';
import { combineGroups, type GroupReport } from '@tandem/rollup/status';

export interface Running {
  /** The groups in their order, with the figures of all instances. */
  readonly groups: readonly GroupReport[];
  /** The address of an instance that runs them. */
  readonly url: string | undefined;
  /** A sentence that says why rules may be missing. */
  readonly problem: string | null;
}

/** Combines what the rollup instances report. The work is repeated only when a report has changed. */
export class RunningRules {
  readonly #context: AdminContext<RollupConfig>;
  #packed: readonly Uint8Array[] = [];
  #groups: readonly GroupReport[] = [];
  #isIncomplete = false;

  constructor(context: AdminContext<RollupConfig>) {
    this.#context = context;
  }

  async current(): Promise<Running> {
    const { instances, problem } = await this.#context.instances();
    const reports = instances.flatMap(({ report, isSilent }) => (isSilent || report.rules === null ? [] : [report]));
    const packed = reports.flatMap(({ rules }) => rules ?? []);
    if (packed.length !== this.#packed.length || packed.some((one, index) => one !== this.#packed[index])) {
      const unpacked = packed.map(unpackRules);
      this.#packed = packed;
      this.#isIncomplete = unpacked.includes(undefined);
      this.#groups = combineGroups(unpacked.flatMap((groups) => groups ?? []));
    }
    return { groups: this.#groups, url: reports[0]?.url, problem: this.#problem(problem, instances) };
  }

  #problem(problem: Instances['problem'], instances: Instances['instances']): string | null {
    if (problem?.kind === 'away') return `The log cannot be read, so rules may be missing: ${problem.message}`;
    if (this.#isIncomplete) return 'An instance has too many rules to report. Its /api/v1/rules lists them.';
    if (this.#packed.length > 0) return passedOverIn(this.#groups);
    if (problem !== null) {
      return `The reports of other processes cannot be read. Run "tandem topics create", and check the ACLs: ${problem.message}`;
    }
    return hasRollups(this.#context.config()) || instances.some(({ report }) => report.rules !== null)
      ? 'Rules are configured, but no instance runs them. Start "tandem rollup", or restart "tandem up".'
      : null;
  }
}

export const runningRulesOf = oncePerProcess((context: AdminContext<RollupConfig>) => new RunningRules(context));

function passedOverIn(groups: readonly GroupReport[]): string | null {
  const count = groups.reduce((sum, { passedOver = 0 }) => sum + passedOver, 0);
  if (count === 0) return null;
  return `Tandem passes over ${counted(count, 'alerting rule')}, because rollup.alerting.enabled is false.`;
}
