import type { Candidates, FlagCandidate, Place } from './candidates.ts';
import { anyOf, quote, valuesWord } from './posix-words.ts';

export function bashScript({ places, shared }: Candidates): string {
  return `# Completion of tandem for bash 4 and newer.
_tandem() {
  local current=$2 flag=\${COMP_WORDS[COMP_CWORD-1]} at=tandem word commands= offered=
  local -a flags=() keys=()
  local -A values=()
  # Bash splits --flag=value into three words.
  if [[ $flag == = ]]; then flag=\${COMP_WORDS[COMP_CWORD-2]}; fi
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$at $word" in ${anyOf(places.map(({ path }) => path))}) at+=" $word" ;; esac
  done
  case $at in
${places.map(placeBranch).join('\n')}
  esac
  case $at in
${shared.map(({ paths, flags }) => `    ${anyOf(paths)}) ${assignFlags('keys', flags)} ;;`).join('\n')}
  esac
  if [[ -n $flag && -n \${values[$flag]+set} ]]; then offered=\${values[$flag]}
  elif [[ $current == --?* ]]; then offered="\${flags[*]} \${keys[*]}"
  elif [[ $current == -* ]]; then offered=\${flags[*]}
  elif [[ -n $commands ]]; then offered=$commands
  fi
  COMPREPLY=()
  case $offered in
    :file) compopt -o default ;;
    :folder) compopt -o dirnames ;;
    *) mapfile -t COMPREPLY < <(compgen -W "$offered" -- "$current") ;;
  esac
}
complete -F _tandem tandem`;
}

function placeBranch({ path, subcommands, flags, operands }: Place): string {
  const commands = valuesWord(subcommands.map(({ name }) => name));
  return `    ${quote(path)}) commands=${commands}; offered=${valuesWord(operands)}; ${assignFlags('flags', flags)} ;;`;
}

function assignFlags(array: string, flags: readonly FlagCandidate[]): string {
  const valued = flags.flatMap(({ name, values }) => (values === undefined ? [] : [`[${name}]=${valuesWord(values)}`]));
  return `${array}=(${flags.map(({ name }) => name).join(' ')}); values+=(${valued.join(' ')})`;
}
