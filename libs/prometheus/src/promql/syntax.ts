import { type SyntaxNode } from '@lezer/common';

import { readQuoted } from '../series/quoted-text.ts';

import { type Span } from './expression.ts';
import { parseNumber } from './numbers.ts';
import { refuse } from './problem.ts';

export interface SyntaxText {
  readonly text: string;
}

export function spanOf({ from, to }: SyntaxNode): Span {
  return { from, to };
}

export function textOf({ text }: SyntaxText, { from, to }: SyntaxNode): string {
  return text.slice(from, to);
}

/** Returns a node's children without comments. */
export function childrenOf(node: SyntaxNode): readonly SyntaxNode[] {
  const children: SyntaxNode[] = [];
  for (let child = node.firstChild; child !== null; child = child.nextSibling) {
    if (child.name !== 'LineComment') children.push(child);
  }
  return children;
}

/** Unquotes a string literal. */
export function stringOf({ text }: SyntaxText, node: SyntaxNode): string {
  const read = readQuoted(text, node.from);
  return read.ok ? read.text : refuse(read.problem, { from: read.at, to: node.to });
}

/** Returns the unquoted names in a label list. */
export function labelsOf(source: SyntaxText, list: SyntaxNode): readonly string[] {
  return childrenOf(list).map((label) => nameOf(source, label));
}

/** Returns a label name, unquoting it if necessary. */
export function nameOf(source: SyntaxText, label: SyntaxNode): string {
  const quoted = label.getChild('StringLiteral');
  const name = quoted === null ? textOf(source, label) : stringOf(source, quoted);
  return name === '' ? refuse('invalid label name: ""', spanOf(label)) : name;
}

/** Parses a signed duration (`5m`, or a number of seconds) into ms. */
export function durationOf(source: SyntaxText, node: SyntaxNode): number {
  const text = textOf(source, node).replaceAll(/\s/gu, '');
  const seconds = parseNumber(text);
  // Duration arithmetic and `step()` require a feature flag.
  if (seconds === undefined) return refuse('experimental duration expression is not enabled', spanOf(node));
  if (!Number.isFinite(seconds)) return refuse('duration out of range', spanOf(node));
  return Math.round(seconds * 1000);
}
