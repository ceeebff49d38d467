import { Option } from 'commander';

import type { Group, Host, Operation } from '../operation/operation.ts';
import { isOperand, nameOf, type Parameter } from '../operation/parameters.ts';
import type { Hosting } from './run-operation.ts';
import type { TandemCommand } from './tandem-command.ts';

/** Gives each operation its command. */
export function addOperations<Config, OwnHost extends Host<Config>>(
  program: TandemCommand,
  operations: readonly Operation<Config, OwnHost>[],
  loadHosting: () => Promise<Hosting<OwnHost>>,
): void {
  for (const operation of operations) {
    const { group, name, summary, shortSummary, examples, note = '', parameters, role } = operation;
    const command = (group === undefined ? program : groupOf(program, group))
      .command(name)
      .description(summary)
      .note(note);
    if (shortSummary !== undefined) command.summary(shortSummary);
    for (const example of examples) command.example(example);
    const json = operation.json ?? (role === 'local' ? undefined : 'print JSON');
    const options = new Map<Parameter, Option>();
    for (const parameter of Object.values(parameters)) {
      if (isOperand(parameter)) command.argument(parameter.form, parameter.about);
      else options.set(parameter, addFlag(command, parameter));
    }
    if (json !== undefined) command.option('--json', json);
    if (role !== 'local' || operation.isConfigured === true) command.configured();
    command.action(async () => {
      const [{ runOperation }, hosting] = await Promise.all([import('./run-operation.ts'), loadHosting()]);
      const flags = command.opts<Record<string, string | boolean | readonly string[] | undefined>>();
      const flagTexts = (parameter: Parameter): readonly string[] =>
        [flags[options.get(parameter)?.attributeName() ?? ''] ?? []].flat().map(String);
      const line = { rest: command.args, flagTexts, json: flags['json'] === true, isConfigured: command.isConfigured };
      process.exitCode = await runOperation(operation, line, hosting);
    });
  }
}

function groupOf(program: TandemCommand, group: Group): TandemCommand {
  const existing = program.commands.find((command) => command.name() === group.name) as TandemCommand | undefined;
  return existing ?? program.command(group.name).description(group.summary);
}

function addFlag(command: TandemCommand, parameter: Parameter): Option {
  const { form, about, aboutOff, kind, fallback, choices, offers, isRequired = false } = parameter;
  const option = new Option(form, about).makeOptionMandatory(isRequired);
  const collect = (text: string, earlier: unknown): unknown[] => [
    ...(Array.isArray(earlier) ? (earlier as unknown[]) : []),
    text,
  ];
  if (kind !== 'switch') option.default(fallback).argParser(collect);
  // These only reach the help and the completion. A request gets the same check as a command line, elsewhere.
  const shown = choices ?? offers;
  if (shown !== undefined) option.argChoices = [...shown];
  command.addOption(option);
  if (aboutOff !== undefined) command.option(`--no-${nameOf(parameter)}`, aboutOff);
  return option;
}
