import { type SyntaxNode } from '@lezer/common';

import { readQuoted } from '../series/quoted-text.ts';

import { type Span } from './expression.ts';
import { parseNumber } from './numbers.ts';
import { refuse } from './problem.ts';

/** The text a tree of syntax is of. */
export interface SyntaxText {
  readonly text: string;
}

/** Where a node stands. */
export function spanOf({ from, to }: SyntaxNode): Span {
  return { from, to };
}

/** The text of a node. */
export function textOf({ text }: SyntaxText, { from, to }: SyntaxNode): string {
  return text.slice(from, to);
}

/** The children of a node, without comments. */
export function childrenOf(node: SyntaxNode): readonly SyntaxNode[] {
  const children: SyntaxNode[] = [];
  for (let child = node.firstChild; child !== null; child = child.nextSibling) {
    if (child.name !== 'LineComment') children.push(child);
  }
  return children;
}

/** What a text in quotes says. */
export function stringOf({ text }: SyntaxText, node: SyntaxNode): string {
  const read = readQuoted(text, node.from);
  return read.ok ? read.text : refuse(read.problem, { from: read.at, to: node.to });
}

/** The names in a list of labels, which may be quoted. */
export function labelsOf(source: SyntaxText, list: SyntaxNode): readonly string[] {
  return childrenOf(list).map((label) => nameOf(source, label));
}

/** The name of a label, which may be quoted. */
export function nameOf(source: SyntaxText, label: SyntaxNode): string {
  const quoted = label.getChild('StringLiteral');
  const name = quoted === null ? textOf(source, label) : stringOf(source, quoted);
  return name === '' ? refuse('invalid label name: ""', spanOf(label)) : name;
}

/** The ms of a duration (`5m`, or a number of seconds), with its sign. */
export function durationOf(source: SyntaxText, node: SyntaxNode): number {
  const text = textOf(source, node).replaceAll(/\s/gu, '');
  const seconds = parseNumber(text);
  // Sums of durations and `step()` stand behind a feature flag.
  if (seconds === undefined) return refuse('experimental duration expression is not enabled', spanOf(node));
  if (!Number.isFinite(seconds)) return refuse('duration out of range', spanOf(node));
  return Math.round(seconds * 1000);
}
