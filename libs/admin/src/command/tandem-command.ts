import { type Argument, Command, type Help, type Option } from 'commander';

import { formatExamples, helpWidth } from '../terminal/help-text.ts';

/** A command whose help begins with examples and is short enough for one screen. */
export class TandemCommand extends Command {
  readonly #examples: string[] = [];
  #note = '';
  #isConfigured = false;

  /** Whether it accepts the keys of the configuration as flags. */
  get isConfigured(): boolean {
    return this.#isConfigured;
  }

  override createCommand(name?: string): TandemCommand {
    return new TandemCommand(name);
  }

  override createHelp(): Help {
    return Object.assign(super.createHelp(), {
      helpWidth: helpWidth(),
      formatHelp: (_command: Command, help: Help) => this.#formatHelp(help),
    });
  }

  /** Lets the command accept the keys of the configuration as flags. They stay among its arguments. */
  configured(): this {
    this.#isConfigured = true;
    return this.allowUnknownOption().allowExcessArguments();
  }

  /** Adds a whole command line to the top of the help. Without any, the help shows the first of each subcommand. */
  example(line: string): this {
    this.#examples.push(line);
    return this;
  }

  /** Sets the paragraph that ends the help. It is wrapped when it is printed. */
  note(text: string): this {
    this.#note = text;
    return this;
  }

  #shownExamples(): readonly string[] {
    if (this.#examples.length > 0) return this.#examples;
    const children = this.commands.filter((command) => command instanceof TandemCommand);
    return children.flatMap((child) => child.#shownExamples().slice(0, 1)).slice(0, 3);
  }

  #formatHelp(help: Help): string {
    const width = helpWidth();
    const description = this.description().replace(/^./u, (letter) => letter.toUpperCase());
    const footer = this.#isConfigured ? 'Configuration keys also work as flags: see "tandem help configuration".' : '';
    const groups = this.#commandGroups(help);
    const rows = formatRows(help, [...this.registeredArguments.map(operandRow), ...this.options.map(optionRow)]);
    const paragraphs = [
      formatExamples(this.#shownExamples()),
      help.boxWrap(`Usage: ${help.commandUsage(this)}\n${description}.`, width),
      // A long list of commands leaves no room on the screen for an empty line before the flags.
      [groups.join('\n\n'), rows].filter((part) => part !== '').join(groups.length > 1 ? '\n' : '\n\n'),
      help.boxWrap([this.#note, footer].join('\n').trim(), width),
    ];
    return `${paragraphs.filter((paragraph) => paragraph !== '').join('\n\n')}\n`;
  }

  #commandGroups(help: Help): readonly string[] {
    const termWidth = Math.max(...this.commands.map((command) => command.name().length));
    const groups = new Set(this.commands.map((command) => command.helpGroup()));
    return [...groups].map((group) => {
      const members = this.commands.filter((command) => command.helpGroup() === group);
      const rows = members.map((command): Row => [command.name(), help.subcommandDescription(command)]);
      return `${group || 'Commands:'}\n${formatRows(help, rows, termWidth)}`;
    });
  }
}

export function isConfigured(command: Command): boolean {
  return command instanceof TandemCommand && command.isConfigured;
}

/** Lists a command and all commands below it. */
export function commandTree(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(commandTree)];
}

/** Returns the words that name a command, such as `tandem ha list`. */
export function commandPath(command: Command): string {
  return command.parent === null ? command.name() : `${commandPath(command.parent)} ${command.name()}`;
}

type Row = readonly [term: string, description: string];

function formatRows(help: Help, rows: readonly Row[], width = Math.max(...rows.map(([term]) => term.length))): string {
  return rows.map(([term, description]) => help.formatItem(term, width, description, help)).join('\n');
}

function operandRow(operand: Argument): Row {
  const name = `${operand.name()}${operand.variadic ? '...' : ''}`;
  return [operand.required ? `<${name}>` : `[${name}]`, operand.description];
}

function optionRow({ flags, description, argChoices, defaultValue, mandatory }: Option): Row {
  const choices = argChoices === undefined ? '' : `: ${argChoices.join(', ')}`;
  const fallback = typeof defaultValue === 'string' ? ` (default: ${defaultValue})` : '';
  return [flags, `${description}${choices}${fallback}${mandatory ? ' (required)' : ''}`];
}
