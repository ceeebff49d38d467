import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { runToEnd, tempDir } from '@tandem/testing';

import { openEmbeddedLog } from '../../src/embedded/index.ts';
import type { DurabilityHook } from '../contract/harness.ts';
import { childArgs } from './child/launch-child.ts';

const TOPIC = 'proof';

type TracedEvent = { readonly what: 'call' | 'ack'; readonly append: number } | { readonly what: 'written' | 'synced' };

/**
 * Runs a child that appends, under strace, and looks for a write to the journal and then its fdatasync
 * between each call and its acknowledgement.
 */
export function stracedDurability(strace: string): DurabilityHook {
  return {
    prove: async () => {
      const directory = tempDir('log-durability');
      const log = await openEmbeddedLog({ path: directory.path });
      await log.createTopics([{ name: TOPIC, partitions: 1, policy: 'delete', maxRecordBytes: 100_000 }]);
      await log.close();
      const trace = join(directory.path, 'trace');
      const calls = 'trace=openat,write,writev,pwrite64,pwritev,fdatasync,fsync';
      const child = childArgs(directory.path, 'prove', TOPIC);
      const args = ['-f', '-o', trace, '-e', calls, process.execPath, ...child];
      const { output } = await runToEnd({ name: 'prove', command: strace, args });
      const events = parseTrace(await readFile(trace, 'utf8'));
      await directory.remove();
      const { acknowledged, proven } = tally(events);
      return { acknowledged, proven, evidence: `${proven} of ${acknowledged}; ${output.slice(-200)}` };
    },
  };
}

function tally(events: readonly TracedEvent[]): { acknowledged: number; proven: number } {
  const under = new Map<number, Set<TracedEvent['what']>>();
  let acknowledged = 0;
  let proven = 0;
  for (const event of events) {
    if (event.what === 'call') under.set(event.append, new Set());
    else if (event.what === 'ack') {
      acknowledged += 1;
      if (under.get(event.append)?.has('synced') === true) proven += 1;
    } else for (const seen of under.values()) note(seen, event.what);
  }
  return { acknowledged, proven };
}

/** A sync counts only after a write. */
function note(seen: Set<TracedEvent['what']>, what: TracedEvent['what']): void {
  if (what === 'written' || seen.has('written')) seen.add(what);
}

/** Tracks the descriptors of the journal's segments. */
class DataFiles {
  readonly #segments = new Set<string>();
  #written: string | undefined;

  noteOpened(call: string): void {
    const [, path = '', file = ''] = /^openat\(.*?"(.*)", .*= (\d+)$/.exec(call) ?? [];
    if (path.endsWith('.log')) this.#segments.add(file);
    else this.#segments.delete(file);
  }

  synced(call: string): TracedEvent[] {
    const [, name = '', file = ''] = /^(\w+)\((\d+).* = \d+$/.exec(call) ?? [];
    if (name === 'fdatasync') return file === this.#written ? [{ what: 'synced' }] : [];
    if (name !== 'writev' || !this.#segments.has(file)) return [];
    this.#written = file;
    return [{ what: 'written' }];
  }
}

function parseTrace(trace: string): TracedEvent[] {
  const files = new DataFiles();
  const begun = new Map<string, string>();
  return trace.split('\n').flatMap((line): TracedEvent[] => {
    const call = completed(line, begun);
    files.noteOpened(call);
    const [, what, append] = /^write\(1, "(call|ack) (\d+)\\n"/.exec(call) ?? [];
    if (what === 'call' || what === 'ack') return [{ what, append: Number(append) }];
    return files.synced(call);
  });
}

/** Returns the system call that a line completes, rejoining calls that strace split around other threads. */
function completed(line: string, begun: Map<string, string>): string {
  const [, thread = '', rest = ''] = /^(\d+) +(.*)$/.exec(line) ?? [];
  const unfinished = rest.indexOf(' <unfinished ...>');
  if (unfinished !== -1) {
    begun.set(thread, rest.slice(0, unfinished));
    return '';
  }
  const resumed = /^<\.\.\. \w+ resumed>(.*)$/.exec(rest);
  return resumed === null ? rest : `${begun.get(thread) ?? ''}${resumed[1] ?? ''}`.replace(/\s+=/, ' =');
}
