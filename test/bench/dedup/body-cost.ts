import { SeriesTable } from '@tandem/prometheus/series';
import { compress, inflate, patchBlock, type Protocol, rewrite, type Rewritten } from '@tandem/remote-write';

import { summarize } from '../../harness/measure/statistics.ts';
import { type WorkloadId, WORKLOADS } from '../workloads.ts';
import type { RecordedBodies } from './record-bodies.ts';

/** The cost of each step that dedup applies to a body, in CPU seconds per million samples. */
export interface BodyCost {
  readonly inflate: number;
  /** Removal of the replica label and of repeated samples. */
  readonly rewrite: number;
  /** Compression, or patching if only the replica label was removed. */
  readonly deflate: number;
  readonly rawBytesPerSample: number;
  readonly snappyBytesPerSample: number;
}

const MAX_BYTES = 64 * 1_048_576;
const ROUNDS = 30;

/** Measures decompression, rewriting and compression separately, in this process. */
export function bodyCost(recording: RecordedBodies, workload: WorkloadId): BodyCost {
  const protocol: Protocol = WORKLOADS.find(({ id }) => id === workload)?.protocol ?? 'v1';
  const bodies = recording.bodies(workload);
  const samples = bodies.reduce((sum, body) => sum + body.samples, 0);
  const blocks = bodies.map(({ raw }) => compress(raw));
  const inflating = (): void => {
    for (const block of blocks) need(inflate(block, MAX_BYTES, () => undefined));
  };
  const reworking = (finish: (block: Uint8Array, rewritten: Rewritten) => void) => (): void => {
    const series = new SeriesTable({ capacity: 100_000 });
    for (const block of blocks) {
      need(
        inflate(block, MAX_BYTES, (data) => {
          finish(block, need(rewrite(protocol, data, { replicaLabel: '__replica__', series, mayBlank: true })));
        }),
      );
    }
  };
  const deflating = reworking((block, { body, blanked }) =>
    blanked === undefined ? compress(body) : patchBlock(block, body, blanked),
  );
  const [inflated = 0, reworked = 0, all = 0] = mediansOf([inflating, reworking(() => undefined), deflating]);
  const bytes = (sizes: readonly Uint8Array[]): number => sizes.reduce((sum, { length }) => sum + length, 0) / samples;
  const perMillion = (seconds: number): number => (seconds * 1e6) / samples;
  return {
    inflate: perMillion(inflated),
    rewrite: perMillion(reworked - inflated),
    deflate: perMillion(all - reworked),
    rawBytesPerSample: bytes(bodies.map(({ raw }) => raw)),
    snappyBytesPerSample: bytes(blocks),
  };
}

/** Runs the steps in turn and returns each one's median CPU seconds. The first half of the rounds is a warm-up. */
function mediansOf(steps: readonly (() => void)[]): readonly number[] {
  const times: number[][] = steps.map(() => []);
  for (let round = 0; round < 2 * ROUNDS; round++) {
    for (const [i, step] of steps.entries()) {
      const before = process.cpuUsage();
      step();
      const { user, system } = process.cpuUsage(before);
      if (round >= ROUNDS) times[i]?.push((user + system) / 1e6);
    }
  }
  return times.map((each) => summarize(each).median);
}

function need<T extends { readonly ok: boolean }>(result: T): Extract<T, { readonly ok: true }> {
  if (!result.ok) throw new Error('a recorded body cannot be read');
  return result as Extract<T, { readonly ok: true }>;
}
