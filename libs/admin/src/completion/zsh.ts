import type { Candidate, Candidates, FlagCandidate, Place } from './candidates.ts';
import { anyOf, quote, valuesWord } from './posix-words.ts';

/** The script works both as a file in `$fpath` and when it is sourced. */
export function zshScript({ places, shared }: Candidates): string {
  return `#compdef tandem
_tandem() {
  local flag=\${words[CURRENT-1]} at=tandem word offered
  local -a subcommands flags keys expl
  local -A values
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case "$at $word" in ${anyOf(places.map(({ path }) => path))}) at+=" $word" ;; esac
  done
  case $at in
${places.map(placeBranch).join('\n')}
  esac
  case $at in
${shared.map(({ paths, flags }) => `    ${anyOf(paths)}) ${assignFlags('keys', flags)} ;;`).join('\n')}
  esac
  if compset -P 1 '--*='; then offered=\${values[\${words[CURRENT]%%=*}]}
  elif [[ -n \${values[$flag]+set} ]]; then offered=\${values[$flag]}
  elif [[ $PREFIX == -* ]]; then
    if [[ $PREFIX == --?* ]]; then flags+=($keys); fi
    _describe -t flags flag flags
    return
  elif (( $#subcommands )); then
    _describe -t commands command subcommands
    return
  fi
  case $offered in
    :file) _files ;;
    :folder) _files -/ ;;
    *) _wanted values expl value compadd -- \${=offered} ;;
  esac
}
if [[ \${funcstack[1]} == _tandem ]]; then _tandem "$@"; else compdef _tandem tandem; fi`;
}

function placeBranch({ path, subcommands, flags, operands }: Place): string {
  const assignments = [`subcommands=(${described(subcommands)})`, `offered=${valuesWord(operands)}`];
  return `    ${quote(path)}) ${assignments.join('; ')}; ${assignFlags('flags', flags)} ;;`;
}

function assignFlags(array: string, flags: readonly FlagCandidate[]): string {
  const valued = flags.flatMap(({ name, values }) => (values === undefined ? [] : [name, valuesWord(values)]));
  return `${array}=(${described(flags)}); values+=(${valued.join(' ')})`;
}

function described(candidates: readonly Candidate[]): string {
  return candidates.map(({ name, summary }) => quote(`${name}:${summary}`)).join(' ');
}
