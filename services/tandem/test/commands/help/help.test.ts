import { describe, expect, test } from '@jest/globals';
import { takeOperands } from '@tandem/admin/command/run-operation';
import { commandPath, commandTree, isConfigured } from '@tandem/admin/command/tandem-command';
import { ALERT_FLAGS, type FlagTable, parseFlags } from '@tandem/alerts/flags';
import { formatShortHelp } from '@tandem/alerts/help';
import { configKeys } from '@tandem/runtime/config';
import type { Command } from 'commander';

import { configurationHelp, SECTIONS } from '../../../src/commands/help/configuration-help.ts';
import { HOSTING } from '../../../src/commands/hosting.ts';
import { tandemFlags } from '../../../src/commands/parsing/key-flags.ts';
import { createProgram } from '../../../src/program.ts';
import { tandemSchema } from '../../../src/setup/config/schema.ts';

const COMMANDS = commandTree(createProgram()).map((command) => [commandPath(command), command] as const);
const KEYS = configKeys(tandemSchema);

function helpOf(command: Command): string {
  let text = '';
  command.configureOutput({ writeOut: (part) => void (text += part) }).outputHelp();
  return text;
}

function examplesIn(help: string): readonly string[] {
  const [first = ''] = help.split('\n\n');
  return first
    .replace(/^Examples?:/u, '')
    .split('\n')
    .map((line) => line.trim());
}

function tooWide(text: string): readonly string[] {
  return text.split('\n').filter((line) => line.length > 100);
}

/** Parses a command line without running it, and returns its command. @throws {Error} if anything is not understood */
async function parse(line: string): Promise<string> {
  const words = (line.match(/(?:'[^']*'|"[^"]*"|\S)+/gu) ?? []).map((word) => word.replaceAll(/(['"])(.*?)\1/gu, '$2'));
  const program = createProgram();
  let path = '';
  for (const command of commandTree(program)) {
    command.configureOutput({ writeErr: () => undefined }).exitOverride();
    if (command.commands.length > 0 && command.registeredArguments.length === 0) continue;
    command.action(() => {
      path = commandPath(command);
      if (path === 'tandem alerts') parseAlertFlags(command.args);
      else if (isConfigured(command)) parseRemainder(command);
    });
  }
  const redirect = words.indexOf('>');
  await program.parseAsync(words.slice(1, redirect === -1 ? undefined : redirect), { from: 'user' });
  return path;
}

function parseAlertFlags(args: readonly string[]): void {
  const outcome = parseFlags(args, { flags: ALERT_FLAGS, prefix: 'tandem.', isPrefixedSwitch: tandemFlags() });
  if (outcome.kind === 'refused') throw new Error(outcome.error);
}

/** Commander lets everything through to a command that reads the configuration. */
function parseRemainder({ args, registeredArguments: expected }: Command): void {
  const { operands, argv } = takeOperands(args, Infinity, HOSTING.isSwitch);
  const known = new Set(['--config.file', ...KEYS.map(({ flag }) => flag)]);
  const unknown = argv.find((word) => word.startsWith('--') && !known.has(word.split('=')[0]));
  if (unknown !== undefined) throw new Error(`unknown flag ${unknown}`);
  if (operands.length > expected.length && expected.at(-1)?.variadic !== true) throw new Error('too many operands');
}

describe.each(COMMANDS)('the help of %s', (path, command) => {
  const help = helpOf(command);

  test('fits a screen', () => {
    expect(tooWide(help)).toEqual([]);
    expect(help.trimEnd().split('\n').length).toBeLessThanOrEqual(path === 'tandem' ? 40 : 24);
  });

  test('begins with examples of the command, which parse', async () => {
    expect(help).toMatch(/^Examples?: tandem /u);
    for (const example of examplesIn(help)) expect(`${await parse(example)} `).toMatch(new RegExp(`^${path} `, 'u'));
  });

  test('names every subcommand and flag, and -o beside --json', () => {
    const names = [...command.commands.map((child) => child.name()), ...command.options.map(({ flags }) => flags)];
    expect(names.filter((name) => !help.includes(`\n  ${name} `))).toEqual([]);
    expect(names.includes('-o, --output <format>')).toBe(names.includes('--json'));
  });
});

test.each([
  ['tandem ha lst', 'unknown command'],
  ['tandem ha show', 'missing required argument'],
  ['tandem ha show a b', 'too many operands'],
  ['tandem up --stream.drivr=kafka', 'unknown flag'],
  ['tandem alerts --stream.driver=kafka', 'unknown long flag'],
  ['tandem replay --target=store', 'required option'],
])('an example such as "%s" would be noticed', async (line, message) => {
  await expect(parse(line)).rejects.toThrow(message);
});

test('the short help of tandem alerts agrees with its flags and their defaults', () => {
  const flags: FlagTable = ALERT_FLAGS;
  const rows = [...formatShortHelp().matchAll(/^ {2}--(\S+) <.*?(?:\(default: (.*)\))?$/gmu)];
  expect(rows.length).toBeGreaterThan(5);
  for (const [, name = '', fallback = ''] of rows) {
    expect(flags).toHaveProperty([name]);
    expect([name, flags[name]?.fallback ?? '']).toEqual([name, fallback]);
  }
});

describe('tandem help configuration', () => {
  test('lists the sections on one screen, after examples that work', () => {
    const help = configurationHelp(undefined);
    expect(tooWide(help)).toEqual([]);
    expect(help.split('\n').length).toBeLessThanOrEqual(24);
    for (const example of examplesIn(help)) expect(configurationHelp(example.split(' ')[3])).toContain('TANDEM_');
  });

  test('has every key in one of the sections, with its flag and variable', () => {
    const help = Object.keys(SECTIONS).map(configurationHelp).join('\n');
    const words = new Set(help.split(/,?\s+/u));
    const names = KEYS.flatMap(({ path, flag, env }) => [path, flag ?? path, env ?? path]);
    expect(names.filter((name) => !words.has(name))).toEqual([]);
    expect(tooWide(help)).toEqual([]);
  });

  test.each([
    ['dedup.failover_timeout', ['dedup.failover_timeout']],
    ['dedup.failover-timeout', ['dedup.failover_timeout']],
    ['forward.targets.url', ['forward.targets[].url']],
    ['log', ['log.level', 'log.format']],
  ])('narrows the list to %s', (name, paths) => {
    expect(configurationHelp(name).match(/^\S+/gmu)).toEqual(paths);
  });

  test.each(['ded', '', 'constructor'])('names the sections when "%s" is none of them', (name) => {
    expect(() => configurationHelp(name)).toThrow(`unknown section or key "${name}": the sections are web, log,`);
  });
});
