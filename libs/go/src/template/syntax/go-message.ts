import { Buffer } from 'node:buffer';

import type { TemplateError, TemplateFile } from '../values/errors.ts';
import type { Command, Node, Operand, ParsedTemplate, Pipeline } from './tree.ts';

/** A constant as it was written. */
const CONSTANT = /^(?:"(?:\\.|[^"\\])*"|`[^`]*`|'(?:\\.|[^'\\])*'|[^\s|)}]+)/u;

/** Words an error of an execution as Go does. Prometheus puts that text into the label or annotation that failed. */
export function goMessageOf(error: TemplateError, { name, text }: TemplateFile, template: ParsedTemplate): string {
  const commands = [template.body, ...template.definitions.values()].flatMap(commandsIn);
  const { offset, context } = blamed(error, commands) ?? { offset: error.offset, context: [] };
  const lines = text.slice(0, offset).split('\n');
  const place = `${name}:${lines.length}:${Buffer.byteLength(lines.at(-1) ?? '')}`;
  const [inside = name] = [...template.definitions]
    .filter(([, nodes]) => commandsIn(nodes).some((command) => command.some((operand) => context.includes(operand))))
    .map(([defined]) => defined);
  const reason = error.reason.replace(/^error calling \w+: (?=wrong type for value|invalid value;)/u, '');
  return `template: ${place}: executing ${JSON.stringify(inside)} at <${commandText(context)}>: ${reason}`;
}

/** Go blames a whole command for a failed call, and otherwise the operand that it was evaluating. */
function blamed(
  { offset, reason }: TemplateError,
  commands: readonly Command[],
): { readonly offset: number; readonly context: readonly Operand[] } | undefined {
  for (const command of commands) {
    const operand = command.find((each) => chainOf(each).some((link) => isAt(link, offset)));
    if (operand === undefined) continue;
    const isHead = operand === command[0];
    const isMistyped = /: (?:wrong type for value|invalid value;)/u.test(reason);
    const culprit = isHead && isMistyped ? (command.at(-1) ?? operand) : operand;
    const isCall = isHead && !isMistyped && reason.startsWith('error calling');
    const chain = chainOf(culprit).filter(({ kind }) => kind !== 'dot');
    // The position of a chain is that of its second link.
    const { at } = (isCall ? undefined : chain[1]) ?? chain[0] ?? culprit;
    return { offset: at.offset, context: isCall ? command : [culprit] };
  }
  return undefined;
}

function isAt({ kind, at }: Operand, offset: number): boolean {
  return kind !== 'pipeline' && at.offset === offset;
}

/** Returns the links of `$a.b.c` from the left. */
function chainOf(operand: Operand): readonly Operand[] {
  return operand.kind === 'field' ? [...chainOf(operand.of), operand] : [operand];
}

function commandsIn(nodes: readonly Node[]): readonly Command[] {
  return nodes.flatMap((node) => [
    ...('pipeline' in node && node.pipeline !== undefined ? commandsOf(node.pipeline) : []),
    ...('body' in node ? commandsIn([...node.body, ...node.otherwise]) : []),
  ]);
}

function commandsOf({ commands }: Pipeline): readonly Command[] {
  const inner = commands.flat().flatMap(chainOf);
  return [...commands, ...inner.flatMap((operand) => (operand.kind === 'pipeline' ? commandsOf(operand) : []))];
}

function commandText(command: readonly Operand[]): string {
  return command.map(operandText).join(' ');
}

function operandText(operand: Operand): string {
  switch (operand.kind) {
    case 'dot':
      return '.';
    case 'constant':
      return CONSTANT.exec(operand.at.source.text.slice(operand.at.offset))?.[0] ?? '';
    case 'variable':
    case 'function':
      return operand.name;
    case 'field':
      return `${operand.of.kind === 'dot' ? '' : operandText(operand.of)}.${operand.name}`;
    case 'pipeline':
      return `(${operand.commands.map(commandText).join(' | ')})`;
  }
}
