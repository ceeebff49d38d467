import { CommandExit } from '@tandem/admin/command-exit';
import type { Operands, OperandSpec } from '@tandem/admin/command/host';
import { configKeys } from '@tandem/runtime/config';

import { tandemSchema } from '../../setup/config/schema.ts';

/** Returns a lookup of whether a key such as `stream.driver` is boolean. It yields undefined for unknown keys. */
export function tandemFlags(): (name: string) => boolean | undefined {
  const switches = new Map(configKeys(tandemSchema).map(({ flag, type }) => [flag, type === 'boolean']));
  return (name) => switches.get(`--${name}`);
}

export function takeOperands(args: readonly string[], expected: readonly OperandSpec[]): Operands {
  const switches = flagsWithoutValue();
  const operands: string[] = [];
  let argv = args;
  for (const { name, usage } of expected) {
    const at = argv.findIndex(
      (argument, index) => !argument.startsWith('--') && !takesValue(argv[index - 1], switches),
    );
    const operand = argv[at];
    if (operand === undefined) throw CommandExit.usage(`the ${name} is missing: ${usage}`);
    operands.push(operand);
    argv = argv.toSpliced(at, 1);
  }
  return { operands, argv };
}

export function takeAllOperands(args: readonly string[]): Operands {
  const switches = flagsWithoutValue();
  const isOperand = (argument: string, index: number): boolean =>
    !argument.startsWith('--') && !takesValue(args[index - 1], switches);
  return { operands: args.filter(isOperand), argv: args.filter((argument, index) => !isOperand(argument, index)) };
}

function takesValue(previous: string | undefined, switches: ReadonlySet<string>): boolean {
  return previous?.startsWith('--') === true && !previous.includes('=') && !switches.has(previous);
}

function flagsWithoutValue(): ReadonlySet<string> {
  const flags = configKeys(tandemSchema).filter(({ type }) => type === 'boolean');
  return new Set(flags.flatMap(({ flag = '' }) => [flag, flag.replace(/^--/u, '--no-')]));
}
