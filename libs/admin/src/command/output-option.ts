import { type Command, InvalidArgumentError, Option } from 'commander';

import { commandTree } from './tandem-command.ts';

const FORMATS = ['table', 'json', 'yaml'];

/**
 * Adds `-o` to every command that has `--json`. Such a command sees `json: true` for both `json` and `yaml`, and gets
 * the chosen notation from `formatJson` or `formatJsonItem`.
 */
export function addOutputOptions(program: Command): void {
  for (const command of commandTree(program)) {
    if (!command.options.some(({ long }) => long === '--json')) continue;
    const option = new Option('-o, --output <format>', 'output format').choices(FORMATS).argParser(parseFormat);
    command.addOption(option).hook('preAction', applyFormat);
  }
}

function parseFormat(text: string, earlier: string | undefined): string {
  // Commander leaves the sign in `-o=json`.
  const format = text.replace(/^=/u, '');
  if (!FORMATS.includes(format)) throw new InvalidArgumentError('Expected table, json or yaml.');
  if (earlier !== undefined && earlier !== format) throw new InvalidArgumentError(`It contradicts -o ${earlier}.`);
  return format;
}

async function applyFormat(command: Command): Promise<void> {
  const { json, output } = command.opts<{ readonly json?: boolean; readonly output?: string }>();
  if (output === undefined) return;
  if (json === true && output !== 'json') command.error(`error: --json contradicts -o ${output}; give one of them`);
  if (output !== 'table') command.setOptionValue('json', true);
  if (output === 'yaml') await (await import('../terminal/output.ts')).switchToYaml();
}
