import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { partitionKey } from '../../assignment.ts';
import type { Commit, Row } from '../files/commit.ts';
import { FIRST_SEGMENT, isMissing, isPacked, listSegments, numberOf } from '../files/folder.ts';
import type { Frame } from '../files/frame.ts';
import { createHead, readHead, recentSegment } from '../files/head.ts';
import type { Contents } from './contents.ts';
import { JournalFile } from './journal-file.ts';
import { parseClaimKey } from './tables.ts';

export interface JournalPart {
  readonly file: JournalFile;
  readonly frames: Frame<Commit>[];
}

export interface FoundJournal {
  /** From the newest checkpoint that can be read to the segment that takes the next commit. */
  readonly parts: readonly JournalPart[];
  /** The number of a commit that is known to have been durable, or `undefined` if nothing tells. */
  readonly durableSequence: number | undefined;
}

/** Opens the end of the journal, which a writer creates if the folder has none. It never changes a segment. */
export function findJournal(path: string, isReadOnly: boolean): FoundJournal {
  for (;;) {
    let durableSequence = readHead(path);
    const names = listSegments(path);
    if (durableSequence === undefined && names.length === 0) {
      if (!isReadOnly) createHead(path, 0);
      durableSequence = 0;
    }
    // Another process has created the log between the two reads.
    if (durableSequence === undefined && readHead(path) !== undefined) continue;
    const parts: JournalPart[] = [];
    let isFound = false;
    try {
      isFound = collect({ path, names, isReadOnly, durableSequence: durableSequence ?? Infinity }, parts);
      if (isFound) return { parts, durableSequence };
    } catch (error) {
      const hasMoved = isMissing(error) && listSegments(path).join() !== names.join();
      if (!hasMoved) throw error;
    } finally {
      if (!isFound) for (const { file } of parts) file.close();
    }
  }
}

interface Listing {
  readonly path: string;
  readonly names: readonly string[];
  readonly isReadOnly: boolean;
  readonly durableSequence: number;
}

/** Returns `false` if other processes have changed the folder meanwhile. */
function collect({ path, names, isReadOnly, durableSequence }: Listing, parts: JournalPart[]): boolean {
  const mode = isReadOnly ? 'read' : 'append';
  const logs = names.filter((name) => !isPacked(name));
  // Listing a large folder can take longer than a segment lasts, and reading the head cannot.
  const recent = recentSegment(path) ?? '';
  if (recent > (logs.at(-1) ?? '') && existsSync(join(path, recent))) logs.push(recent);
  for (const name of logs.toReversed()) {
    const part: JournalPart = { file: new JournalFile(path, name, mode), frames: [] };
    // From here on the caller closes the file if a call fails.
    parts.unshift(part);
    for (const frame of part.file.read() ?? []) part.frames.push(frame);
    if (part.frames.length === 0) parts.shift()?.file.close();
    if (part.frames[0]?.content.checkpoint !== undefined) break;
  }
  const newest = parts.at(-1);
  const last = newest?.frames.at(-1);
  if (last !== undefined && last.content.next === undefined) {
    // A power loss can leave holes in a write that was never acknowledged.
    const isDoubtful = last.sequence > durableSequence && last.content.checkpoint === undefined;
    if (isDoubtful && newest?.file.isIntact(last) === false) newest.frames.pop();
  } else {
    // Before the first commit, any later segment is only another writer's spare.
    const isUnused = durableSequence === 0 && logs[0] === FIRST_SEGMENT;
    const next = last?.content.next ?? (isUnused ? FIRST_SEGMENT : logs.at(-1)) ?? firstName(names);
    // The listing may be older than the next segment, and a new one would be out of date just as soon.
    if (!existsSync(join(path, next))) {
      // A process that was slow must not bring back a segment that is already gone, and take it for the newest.
      const isNewest = listSegments(path).every((name) => isPacked(name) || numberOf(name) < numberOf(next));
      if (!isNewest && listSegments(path).join() !== names.join()) return false;
      if (isReadOnly) parts.push({ file: new JournalFile(path, next, 'absent'), frames: [] });
      else new JournalFile(path, next, 'create').close();
      return isReadOnly;
    }
    parts.push({ file: new JournalFile(path, next, mode), frames: [] });
  }
  return true;
}

/** A folder with packed segments alone has lost its journal, which must go on after them. */
function firstName(names: readonly string[]): string {
  const last = names.at(-1);
  return last === undefined ? FIRST_SEGMENT : `${String(numberOf(last) + 1).padStart(10, '0')}-0.log`;
}

/** Makes sure that no offset is used again which a consumer has passed, although its commit is lost. */
export function skipConsumedOffsets(contents: Contents): void {
  for (const [key, { position = 0 }] of contents.rows.all('claims')) {
    const partition = contents.partition(partitionKey(parseClaimKey(key)));
    if (position > partition.writtenEnd) partition.reach(position, 0);
  }
}

/** Lists the segments that only lost commits knew of. They may have the only copy of their records. */
export function adoptSegments(path: string, contents: Contents): Row[] {
  const newest = contents.inOrder().at(-1)?.name ?? '';
  return listSegments(path).flatMap((name): Row[] => {
    if (name > newest || contents.segments.has(name) || contents.rows.get('segments', name) !== undefined) return [];
    const bytes = statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0;
    return bytes === 0 ? [] : [['segments', name, { bytes }]];
  });
}
