import { judge, type Outcome } from './judge.ts';
import { judgeRules } from './judge-rules.ts';
import { judgeWarnings } from './judge-warnings.ts';
import type { Run } from './run.ts';

/** Live answers, lag and the delay of pages depend on how busy the machine is, so only the long run judges them. */
export function judgeInGate(run: Run): Pick<Outcome, 'findings' | 'excuses'> {
  const { findings, excuses } = judge(run, ['afterwards']);
  const rules = judgeRules(run, false);
  const warnings = judgeWarnings(run, false);
  excuses.addAll(rules.excuses);
  excuses.addAll(warnings.excuses);
  const texts = [...rules.findings, ...warnings.findings];
  return { findings: [...findings, ...texts.map((text) => ({ text, samples: [] }))], excuses };
}
