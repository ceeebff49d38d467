// npm run check:release: what `.ci/run` cannot show. That is new seeds, faults that take minutes, and
// installs with other versions of npm.
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';

import { describeMachine, machineText } from '../machine.ts';
import { testSeed } from '../random.ts';
import { ROOT, run, say } from './command.ts';

const WORLDS = 1000;
const LOW_PRIORITY = 'nice -n 19 ';

interface ReleaseCheck {
  readonly title: string;
  /** A line for the shell, so that the report shows how to run the step again. */
  readonly command: string;
}

interface StepResult extends ReleaseCheck {
  readonly ok: boolean;
  readonly minutes: number;
  /** The line with which the command sums itself up. */
  readonly tally: string;
}

/** A test file that has none of these words does the same with every seed, and `.ci/run` has run it. */
const SEEDED = 'testSeed|testRuns|testCases|fast-check';

const BUILD_STEP: ReleaseCheck = {
  title: 'Build',
  command: 'npm run build && npm run typecheck',
};

/** This step needs the machine to itself. An even seed gives each scenario the other log than `.ci/run`. */
function chaosStep(seed: number): ReleaseCheck {
  const files = [
    'test/chaos/members test/chaos/outages test/chaos/brokers test/chaos/kills test/chaos/namespaces',
    'kill.chaos grow-embedded parts.chaos security.chaos paging.release upgrade/pair upgrade/interrupted',
  ].join(' ');
  return {
    title: 'Chaos',
    command: `TANDEM_SEED=${seed} TANDEM_RUNS=2 npm test -- --lane=e2e --lane=chaos --lane=release ${files}`,
  };
}

/** It starts dozens of processes, so it too has the machine to itself. */
const COSTLY_STEP: ReleaseCheck = {
  title: 'Other versions of npm, and the costliest scenarios',
  command: 'npm test -- --built --lane=release',
};

/**
 * The real pairs and the installation never run together, because their scrapes time out on a busy machine. Beside
 * each of them, the check runs only steps that mostly wait or have a low priority. It runs the live queries
 * alone, because they measure delays.
 */
function longStages(seed: number): ReleaseCheck[][] {
  return [
    [
      { title: 'One ordinary installation', command: 'npm run long -- installation' },
      { title: 'Slow and failing webhooks', command: 'npm run long -- alerts' },
      { title: 'Simulation', command: `${LOW_PRIORITY}npm run simulate -- --runs=${WORLDS} --seed=${seed}` },
    ],
    [
      { title: 'Real pairs', command: 'npm run long -- --parallel=14' },
      seededStep('Random rules', seed, 'differential.chaos.ts', LOW_PRIORITY),
    ],
    [{ title: 'Live queries', command: 'npm run long -- live' }],
  ];
}

function seededStep(title: string, seed: number, files: string, priority = ''): ReleaseCheck {
  return { title, command: `TANDEM_SEED=${seed} TANDEM_RUNS=4 ${priority}npm test -- --built ${files}` };
}

function seededFiles(pattern: string): string {
  return `$(git grep -lE '${SEEDED}' -- '${pattern}')`;
}

function randomInputSteps(seed: number): ReleaseCheck[] {
  const rules = 'slo.release.ts rule-order.chaos.ts otlp/prometheus.release.ts';
  return [
    seededStep('Random input beside the peers', seed, seededFiles('*.itest.ts')),
    seededStep('Random objectives, rule orders and OTLP', seed, rules),
  ];
}

async function runStep(step: ReleaseCheck): Promise<StepResult> {
  say(`\n# ${step.command}`);
  const began = performance.now();
  // A release skips nothing: a missing program is a failure.
  const { ok, output } = await run(['sh', '-c', step.command], { TANDEM_REQUIRE: 'all' });
  const tally = output.match(/^\d+ (?:passed|runs), \d+ failed.*$/gm)?.at(-1) ?? '';
  const result = { ...step, ok, tally, minutes: (performance.now() - began) / 60_000 };
  say(row(result));
  return result;
}

function row({ title, ok, tally, minutes, command }: StepResult): string {
  return `${ok ? 'PASS' : 'FAIL'} ${title}, ${minutes.toFixed(1)} minutes${tally === '' ? '' : `: ${tally}`}\n     ${command}`;
}

const commit = execFileSync('git', ['describe', '--always', '--dirty'], { cwd: ROOT, encoding: 'utf8' }).trim();
const seed = process.env['TANDEM_SEED'] === undefined ? 2 * randomInt(1, 50_000_000) : testSeed();
/**
 * The check runs one stage after another, and the steps of a stage at the same time. It begins with the steps that
 * fail most often, because you have to start the check again after a fix.
 */
const stages = [
  [BUILD_STEP],
  [seededStep('Properties', seed, seededFiles('*.test.ts'))],
  ...longStages(seed),
  [chaosStep(seed)],
  [COSTLY_STEP],
  randomInputSteps(seed),
];
const results: StepResult[] = [];
for (const steps of stages) results.push(...(await Promise.all(steps.map(runStep))));
const passed = results.filter(({ ok }) => ok).length;
say(['', ...results.map(row)].join('\n'));
say(`${passed} of ${results.length} steps passed at commit ${commit}, on ${machineText(describeMachine())}.`);
process.exitCode = passed === results.length ? 0 : 1;
