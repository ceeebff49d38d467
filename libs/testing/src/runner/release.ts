// npm run check:release: what `.ci/run` cannot show. That is new seeds, and faults that take minutes.
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';

import { describeMachine, machineText } from '../machine.ts';
import { testSeed } from '../random.ts';
import { ROOT, run, say } from './command.ts';

const UNIT_SEEDS = 2;
const WORLDS = 2000;

interface Step {
  readonly title: string;
  /** A line for the shell, so that the report shows how to run the step again. */
  readonly command: string;
}

interface StepResult extends Step {
  readonly ok: boolean;
  readonly minutes: number;
  /** The line with which the command sums itself up. */
  readonly tally: string;
}

/** These steps need the machine to themselves. The other chaos tests are the same with every seed. */
function exclusiveSteps(seed: number): Step[] {
  return [
    { title: 'Chaos', command: `TANDEM_SEED=${seed} npm test -- --lane=chaos test/chaos/ services/ingest/` },
    {
      title: 'Both logs',
      command: `TANDEM_SEED=${seed} npm test -- --lane=unit --lane=integration --lane=chaos libs/log/test/embedded/ libs/log/test/kafka/contract-4`,
    },
  ];
}

/** These steps mostly wait, each for about ten minutes. */
const WAITING_STEPS: readonly Step[] = [
  { title: 'Real pairs', command: 'npm run long -- --parallel=14' },
  { title: 'Slow and failing webhooks', command: 'npm run long -- alerts' },
];

/** These steps compute while the others wait. */
function seededSteps(seed: number): Step[] {
  return [
    { title: 'Simulation', command: `nice npm run simulate -- --runs=${WORLDS} --seed=${seed}` },
    { title: 'Random long windows', command: `TANDEM_SEED=${seed} TANDEM_RUNS=4 nice npm test -- long-windows.itest` },
    { title: 'Random rules', command: `TANDEM_SEED=${seed} nice npm test -- --lane=chaos rollup/test/prometheus/` },
    ...Array.from({ length: UNIT_SEEDS }, (_, index) => ({
      title: 'Unit tests and properties',
      command: `TANDEM_SEED=${seed + index} TANDEM_RUNS=4 nice npm test -- --lane=unit`,
    })),
  ];
}

async function runInTurn(steps: readonly Step[]): Promise<StepResult[]> {
  const results: StepResult[] = [];
  for (const step of steps) results.push(await runStep(step));
  return results;
}

async function runStep(step: Step): Promise<StepResult> {
  say(`\n# ${step.command}`);
  const began = performance.now();
  // A release skips nothing: a missing program is a failure.
  const { ok, output } = await run(['sh', '-c', step.command], { TANDEM_REQUIRE: 'all' });
  const tally = output.match(/^\d+ (?:passed|runs), \d+ failed.*$/gm)?.at(-1) ?? '';
  return { ...step, ok, tally, minutes: (performance.now() - began) / 60_000 };
}

function row({ title, ok, tally, minutes, command }: StepResult): string {
  return `${ok ? 'PASS' : 'FAIL'} ${title}, ${minutes.toFixed(1)} minutes${tally === '' ? '' : `: ${tally}`}\n     ${command}`;
}

const commit = execFileSync('git', ['describe', '--always', '--dirty'], { cwd: ROOT, encoding: 'utf8' }).trim();
const seed = process.env['TANDEM_SEED'] === undefined ? randomInt(2, 100_000_000) : testSeed();
const results = [
  ...(await runInTurn(exclusiveSteps(seed))),
  ...(await Promise.all([...WAITING_STEPS.map(runStep), runInTurn(seededSteps(seed))])).flat(),
];
const passed = results.filter(({ ok }) => ok).length;
say(['', ...results.map(row)].join('\n'));
say(`${passed} of ${results.length} steps passed at commit ${commit}, on ${machineText(describeMachine())}.`);
process.exitCode = passed === results.length ? 0 : 1;
