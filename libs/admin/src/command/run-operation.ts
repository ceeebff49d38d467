import { readArguments } from '../operation/arguments.ts';
import type { Answer, Host, Operation } from '../operation/operation.ts';
import { isOperand, type Parameter } from '../operation/parameters.ts';
import { printReport, reportOf } from '../terminal/output.ts';

export interface Hosting<OwnHost> {
  /** Returns true for an on/off flag of the configuration, so that the parser does not take the next word as its value. */
  readonly isSwitch: (flag: string) => boolean;
  readonly hostOf: (argv: readonly string[]) => OwnHost;
}

interface CommandLine {
  readonly flagTexts: (parameter: Parameter) => readonly string[];
  /** The operands, among the flags of the configuration if the command takes those. */
  readonly rest: readonly string[];
  readonly isConfigured: boolean;
  readonly json: boolean;
}

/** Runs an operation as a command, prints its answer and returns the exit code. */
export async function runOperation<Config, OwnHost extends Host<Config>>(
  operation: Operation<Config, OwnHost>,
  { flagTexts, rest, isConfigured, json }: CommandLine,
  { isSwitch, hostOf }: Hosting<OwnHost>,
): Promise<number> {
  const expected = Object.values(operation.parameters).filter(isOperand);
  const most = expected.at(-1)?.isList === true ? Infinity : expected.length;
  const { operands, argv } = isConfigured ? takeOperands(rest, most, isSwitch) : { operands: rest, argv: [] };
  const textsOf = (parameter: Parameter): readonly string[] => {
    const at = expected.indexOf(parameter);
    return at === -1 ? flagTexts(parameter) : operands.slice(at, parameter.isList === true ? undefined : at + 1);
  };
  const args = readArguments(operation.parameters, {
    textsOf,
    nowMs: Date.now(),
    example: operation.examples[0],
    onRepeated: (flag) =>
      printReport({ text: '', notes: [`warning: ${flag} is given more than once, and only the last one counts`] }),
  });
  const answer = await answerOf(operation, { ...args, json } as never, hostOf(argv));
  if (typeof answer === 'number') return answer;
  printReport(reportOf(answer, json));
  return answer.exitCode ?? 0;
}

async function answerOf<Config, OwnHost extends Host<Config>>(
  operation: Operation<Config, OwnHost>,
  args: never,
  host: OwnHost,
): Promise<Answer | number> {
  if (operation.role === 'local') return (await operation.load())(args, host);
  const run = await operation.load();
  return host.withLog((site) => run(args, site), operation.role === 'steer' ? 'write' : 'read');
}

/** Finds the first operands among the flags of the configuration. Its parser refuses any further ones. */
export function takeOperands(
  words: readonly string[],
  most: number,
  isSwitch: (flag: string) => boolean,
): { readonly operands: readonly string[]; readonly argv: readonly string[] } {
  const operands: string[] = [];
  const argv: string[] = [];
  for (const [index, word] of words.entries()) {
    const previous = words[index - 1] ?? '';
    const isValue = previous.startsWith('--') && !previous.includes('=') && !isSwitch(previous);
    (word.startsWith('--') || isValue || operands.length >= most ? argv : operands).push(word);
  }
  return { operands, argv };
}
