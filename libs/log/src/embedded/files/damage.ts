import type { LostRange } from '../../record.ts';

/** A part of a file that does not hold what was written. */
export interface Damage {
  /** The file's path. */
  readonly file: string;
  readonly fromByte: number;
  readonly toByte: number;
  readonly description: string;
  /** The records that are lost, if they are known. */
  readonly lost?: LostRange;
}

/** Whether all of `damage` is part of `known`. */
export function covers(known: Damage, damage: Damage): boolean {
  if (known.file !== damage.file || known.fromByte > damage.fromByte) return false;
  // A writer goes on at the end of a file that was cut short, so only the start of such damage stays the same.
  if (known.lost === undefined) return damage.lost === undefined && known.fromByte === damage.fromByte;
  const { topic, partition } = known.lost;
  return known.toByte >= damage.toByte && topic === damage.lost?.topic && partition === damage.lost.partition;
}

/** Describes commits that lay between two that can be read. */
export function lostCommits(file: string, fromByte: number, toByte: number, count?: number): Damage {
  const what = count === undefined ? 'commits are' : count === 1 ? '1 commit is' : `${count} commits are`;
  return { file, fromByte, toByte, description: `the file is damaged or cut short, and ${what} lost` };
}
