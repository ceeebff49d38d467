import type { Candidates, FlagCandidate, Place, SharedFlags, Values } from './candidates.ts';

export function fishScript({ places, shared }: Candidates): string {
  return `# Completion of tandem for fish.
function __tandem_at
  set -l at tandem
  for word in (commandline -opc)[2..-1]
    if contains -- "$at $word" ${places.map(({ path }) => quote(path)).join(' ')}
      set at "$at $word"
    end
  end
  contains -- $at $argv
end
complete -c tandem -e
complete -c tandem -f
${[...places.flatMap(placeLines), ...shared.flatMap(sharedLines)].join('\n')}`;
}

function placeLines({ path, subcommands, flags, operands }: Place): readonly string[] {
  const complete = `complete -c tandem -n ${quote(`__tandem_at "${path}"`)}`;
  return [
    ...subcommands.map(({ name, summary }) => `${complete} -a ${name} -d ${quote(summary)}`),
    ...flags.map((flag) => `${complete} ${flagOptions(flag)}`),
    ...(operands.length === 0 ? [] : [`${complete} ${valueOptions(operands)}`]),
  ];
}

function sharedLines({ paths, flags }: SharedFlags, index: number): readonly string[] {
  const condition = `__tandem_keys_${index}`;
  return [
    `function ${condition}`,
    `  not string match -qr -- '^--?$' (commandline -ct); and __tandem_at ${paths.map(quote).join(' ')}`,
    'end',
    ...flags.map((flag) => `complete -c tandem -n ${condition} ${flagOptions(flag)}`),
  ];
}

function flagOptions({ name, summary, values }: FlagCandidate): string {
  const flag = name.startsWith('--') ? `-l ${name.slice(2)}` : `-s ${name.slice(1)}`;
  return `${flag} -d ${quote(summary)}${values === undefined ? '' : ` -r ${valueOptions(values)}`}`;
}

function valueOptions(values: Values): string {
  if (values === 'file') return '-F';
  return `-f -a ${quote(values === 'folder' ? '(__fish_complete_directories)' : values.join(' '))}`;
}

function quote(word: string): string {
  return `'${word.replaceAll(/['\\]/gu, String.raw`\$&`)}'`;
}
