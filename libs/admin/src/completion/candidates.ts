import type { ConfigKey } from '@tandem/runtime/config';
import type { Argument, Command, Option } from 'commander';

import { commandPath, commandTree, isConfigured } from '../command/tandem-command.ts';

/** What a flag or an operand takes. An empty list stands for free text. */
export type Values = 'file' | 'folder' | readonly string[];

export interface Candidate {
  readonly name: string;
  readonly summary: string;
}

export interface FlagCandidate extends Candidate {
  /** A switch has none. */
  readonly values: Values | undefined;
}

/** What may follow the words of `path`, such as `tandem ha list`. */
export interface Place {
  readonly path: string;
  readonly subcommands: readonly Candidate[];
  readonly flags: readonly FlagCandidate[];
  readonly operands: Values;
}

/** Configuration flags. They would bury a command's own flags, so they are offered only after their first letter. */
export interface SharedFlags {
  readonly paths: readonly string[];
  readonly flags: readonly FlagCandidate[];
}

export interface Candidates {
  readonly places: readonly Place[];
  readonly shared: readonly SharedFlags[];
}

/** A flag of a command that has a parser of its own. */
interface ForeignFlag {
  readonly kind: 'value' | 'list' | 'switch';
  readonly help: string;
  readonly choices?: readonly string[];
  /** Set if it has no effect. */
  readonly ignored?: string;
}

/** The flags that the command tree does not know. */
export interface OtherFlags {
  readonly keys: readonly ConfigKey[];
  readonly ofAlerts: Readonly<Record<string, ForeignFlag>>;
}

const ALERTS = 'tandem alerts';
const HELP = 'tandem help';
const HELP_FLAG: FlagCandidate = { name: '--help', summary: 'show the help', values: undefined };
const HELP_LONG_FLAG: FlagCandidate = { name: '--help-long', summary: 'list all flags', values: undefined };
const CONFIG_FLAG: FlagCandidate = { name: '--config.file', summary: 'configuration file', values: 'file' };

/** Collects what the shells complete from the command tree, the configuration schema and the flags of alerts. */
export function candidatesOf(program: Command, others: OtherFlags): Candidates {
  const commands = commandTree(program);
  const { keys } = others;
  const topics = commands.slice(1).filter((command) => !commandPath(command).startsWith(HELP));
  return {
    places: [...commands.map((command) => placeOf(command, others)), ...topics.map(helpPlaceOf)],
    shared: [
      {
        paths: commands.filter(isConfigured).map(commandPath),
        flags: keys.flatMap((key) => keyFlags(key, '')),
      },
      { paths: [ALERTS], flags: keys.flatMap((key) => keyFlags(key, 'tandem.')) },
    ],
  };
}

function placeOf(command: Command, { keys, ofAlerts }: OtherFlags): Place {
  const path = commandPath(command);
  const flags = [HELP_FLAG, ...command.options.flatMap(optionFlags)];
  if (isConfigured(command)) flags.push(CONFIG_FLAG);
  if (path === ALERTS) flags.push(HELP_LONG_FLAG, ...Object.entries(ofAlerts).flatMap(alertFlags));
  const topics = path === HELP ? (command.parent?.commands.filter((other) => other !== command) ?? []) : [];
  return {
    path,
    subcommands: [...topics, ...command.commands].map(candidateOf),
    flags,
    operands: path === `${HELP} configuration` ? sectionsOf(keys) : operandValues(command.registeredArguments[0]),
  };
}

/** Describes the place after `tandem help` and the name of a command. */
function helpPlaceOf(command: Command): Place {
  const path = commandPath(command).replace('tandem', HELP);
  return { path, subcommands: command.commands.map(candidateOf), flags: [], operands: [] };
}

function candidateOf(command: Command): Candidate {
  return { name: command.name(), summary: command.summary() || command.description() };
}

/** Lists every name that has keys below it, such as `stream` and `stream.kafka`. */
function sectionsOf(keys: readonly ConfigKey[]): readonly string[] {
  const parents = keys.map(({ path }) => path.replaceAll('[]', '').replace(/\.[^.]*$/u, ''));
  return [...new Set(parents)].filter((name) => !name.includes('*'));
}

function operandValues(operand: Argument | undefined): Values {
  return operand?.argChoices ?? valuesByName(operand?.name() ?? '');
}

function optionFlags({ short, long, flags, description, argChoices }: Option): readonly FlagCandidate[] {
  const placeholder = /[<[](.*)[>\]]/u.exec(flags)?.[1];
  const values = placeholder === undefined ? undefined : (argChoices ?? valuesByName(placeholder));
  return [short, long].filter((name) => name !== undefined).map((name) => ({ name, summary: description, values }));
}

function alertFlags([name, flag]: readonly [string, ForeignFlag]): readonly FlagCandidate[] {
  if (flag.ignored !== undefined) return [];
  return dottedFlags(name, flag.help, flag.kind === 'switch' ? undefined : (flag.choices ?? valuesByName(name)));
}

function keyFlags({ flag, type, description }: ConfigKey, prefix: string): readonly FlagCandidate[] {
  if (flag === undefined) return [];
  const values = type.includes('|') ? type.replace('list of ', '').split('|') : valuesByName(flag);
  return dottedFlags(prefix + flag.slice('--'.length), description, type === 'boolean' ? undefined : values);
}

function dottedFlags(name: string, description: string, values: Values | undefined): readonly FlagCandidate[] {
  const [summary = ''] = description.split(/\.(?: |$)/u);
  const flag = { name: `--${name}`, summary, values };
  return values === undefined ? [flag, { name: `--no-${name}`, summary: `turn off --${name}`, values }] : [flag];
}

function valuesByName(name: string): Values {
  if (/\b(?:files?|pattern)$/u.test(name)) return 'file';
  return /\b(?:folder|storage\.path)$/u.test(name) ? 'folder' : [];
}
