import { ReplicaLife } from './replica-life.ts';

/** The lives of the replicas that a cluster's election chooses from. Each takes one of `max_replicas` slots. */
export class Replicas {
  /** Sorted by name, so that no choice depends on the order of their arrival. */
  all: readonly ReplicaLife[];

  constructor(lives: readonly ReplicaLife[] = []) {
    this.all = byName(lives);
  }

  get(replica: string): ReplicaLife | undefined {
    return this.all.find((life) => life.replica === replica);
  }

  /** Returns a replica's life, and starts one for an unknown replica. */
  open(replica: string): ReplicaLife {
    let life = this.get(replica);
    if (life === undefined) {
      life = new ReplicaLife(replica);
      this.all = byName([...this.all, life]);
    }
    return life;
  }

  /** Forgets some replicas, or all. They begin anew with their next records. */
  release(leaving = this.all): void {
    this.all = this.all.filter((life) => !leaving.includes(life));
  }
}

function byName(lives: readonly ReplicaLife[]): readonly ReplicaLife[] {
  return lives.toSorted((a, b) => (a.replica < b.replica ? -1 : 1));
}
