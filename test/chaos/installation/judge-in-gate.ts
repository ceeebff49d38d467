import { judge, type Outcome } from './judge.ts';
import { judgeRules } from './judge-rules.ts';
import type { Run } from './run.ts';

/** Live answers and the delay of pages depend on how busy the machine is, so only the long run judges them. */
export function judgeInGate(run: Run): Pick<Outcome, 'findings' | 'excuses'> {
  const { findings, excuses } = judge(run, ['afterwards']);
  const rules = judgeRules(run, false);
  excuses.addAll(rules.excuses);
  return { findings: [...findings, ...rules.findings.map((text) => ({ text, samples: [] }))], excuses };
}
