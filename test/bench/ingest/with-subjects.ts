import { type KafkaProcess } from '@tandem/testing';
import { SUBJECTS, type Subject, type SubjectId } from './subject.ts';
import { tandemEmbedded, tandemOnKafka } from './tandem-subject.ts';
import { startVmagent } from './vmagent-subject.ts';
import { type Workload } from './workloads.ts';

export type Starter = () => Promise<Subject>;

/** Starts fresh processes for the subjects and stops them after `use`. */
export async function withSubjects<T>(
  starters: readonly Starter[],
  use: (subjects: readonly Subject[]) => Promise<T>,
): Promise<T> {
  const subjects: Subject[] = [];
  try {
    for (const start of starters) subjects.push(await start());
    return await use(subjects);
  } finally {
    for (const subject of subjects) await subject.stop();
  }
}

/** Leaves out vmagent for remote write 2.0, which it does not support. */
export function startersOf(
  broker: KafkaProcess,
  { protocol }: Workload,
  chosen: readonly SubjectId[] = SUBJECTS,
): readonly Starter[] {
  const starters: Readonly<Record<SubjectId, Starter>> = {
    'tandem-kafka': () => tandemOnKafka(broker),
    'tandem-embedded': () => tandemEmbedded(),
    'vmagent-zstd': () => startVmagent('zstd'),
    'vmagent-snappy': () => startVmagent('snappy'),
  };
  const takes = (id: SubjectId): boolean => protocol === 'v1' || id.startsWith('tandem');
  return SUBJECTS.filter((id) => takes(id) && chosen.includes(id)).map((id) => starters[id]);
}

/** Rotates the items, so that each round starts with a different one. */
export function inTurn<T>(items: readonly T[], round: number): readonly T[] {
  const turn = round % items.length;
  return [...items.slice(turn), ...items.slice(0, turn)];
}
