import { RE2Set } from 're2js';

import { anchored, type Matcher, patternSize } from './matcher.ts';

/** The patterns of one automaton, in characters. Each change compiles it again, which takes up to 0.1 s. */
const MAX_BLOCK_SIZE = 10_000;
/** Fewer patterns are tried one by one. */
const MIN_COMPILED = 8;
/** An automaton's cache of states. */
const MAX_STATE_BYTES = 4 * 1_048_576;

interface HasMatcher {
  /** Its type is `=~`. */
  readonly matcher: Matcher;
}

/** Finds the members whose regular expression matches a value, with one pass over the value for some hundred of them. */
export class MatcherSet<Member extends HasMatcher> {
  #blocks: readonly Block<Member>[] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(member: Member): void {
    if (this.#blocks.some(({ members }) => members.has(member))) return;
    const size = patternSize(member.matcher.value);
    const block = this.#blocks.find((each) => each.size + size <= MAX_BLOCK_SIZE) ?? new Block<Member>();
    if (block.size === 0) this.#blocks = [...this.#blocks, block];
    block.add(member, size);
    this.#size++;
  }

  delete(member: Member): void {
    if (!this.#blocks.some((block) => block.delete(member))) return;
    this.#blocks = this.#blocks.filter(({ size }) => size > 0);
    this.#size--;
  }

  *matching(value: string): IterableIterator<Member> {
    for (const block of this.#blocks) yield* block.matching(value);
  }
}

/** Patterns that share an automaton. It is compiled when a value is first matched. */
class Block<Member extends HasMatcher> {
  /** The size of each member's pattern. */
  readonly members = new Map<Member, number>();
  size = 0;
  #compiled: { readonly automaton: RE2Set; readonly members: readonly Member[] } | undefined;

  add(member: Member, size: number): void {
    this.members.set(member, size);
    this.size += size;
    this.#compiled = undefined;
  }

  delete(member: Member): boolean {
    const size = this.members.get(member);
    if (size === undefined) return false;
    this.members.delete(member);
    this.size -= size;
    this.#compiled = undefined;
    return true;
  }

  matching(value: string): readonly Member[] {
    if (this.members.size < MIN_COMPILED)
      return [...this.members.keys()].filter(({ matcher }) => matcher.matches(value));
    this.#compiled ??= { automaton: automatonOf(this.members.keys()), members: [...this.members.keys()] };
    const { automaton, members } = this.#compiled;
    return automaton.match(value).flatMap((index) => members[index] ?? []);
  }
}

function automatonOf(members: Iterable<HasMatcher>): RE2Set {
  const automaton = new RE2Set(RE2Set.ANCHOR_BOTH, 0, MAX_STATE_BYTES);
  for (const { matcher } of members) automaton.add(anchored(matcher.value));
  return automaton;
}
