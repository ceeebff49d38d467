// A lane is a tenant, or one cluster of a tenant. Each lane goes through a group's evaluations at its own pace.

/** A tenant's name, followed by a line break and the cluster's in a lane for one cluster. */
export type Lane = string;

export function laneOf(tenant: string, cluster?: string): Lane {
  return cluster === undefined ? tenant : `${tenant}\n${cluster}`;
}

export function tenantOf(lane: Lane): string {
  return lane.includes('\n') ? lane.slice(0, lane.indexOf('\n')) : lane;
}

export function clusterOf(lane: Lane): string | undefined {
  return lane.includes('\n') ? lane.slice(lane.indexOf('\n') + 1) : undefined;
}

/** Maps each cluster that is silent or behind at an evaluation to its newest sample from before that, Unix ms. */
export type MissingClusters = ReadonlyMap<Lane, number>;

/** A tenant has this among its missing clusters if it has no other senders. */
export const ALL_SENDERS = '';

/** How far a group has come. Times are those of its ticks, Unix ms. */
export interface Position {
  /** The last tick of all other lanes, including those that nobody knows yet. */
  readonly atMs: number;
  readonly behind: ReadonlyMap<Lane, number>;
}

/** Returns the position at which no lane is behind. */
export function levelAt(atMs: number): Position {
  return { atMs, behind: new Map() };
}

export function timeOf({ atMs, behind }: Position, lane: Lane): number {
  return behind.get(lane) ?? atMs;
}

/** Returns the time that all lanes have reached. */
export function slowestOf({ atMs, behind }: Position): number {
  return [...behind.values()].reduce((leastMs, timeMs) => Math.min(leastMs, timeMs), atMs);
}

/** Joins two positions lane by lane, with `Math.min` or `Math.max`. */
export function joinPositions(a: Position, b: Position, choose: (a: number, b: number) => number): Position {
  const atMs = choose(a.atMs, b.atMs);
  const behind = new Map<Lane, number>();
  for (const lane of [...a.behind.keys(), ...b.behind.keys()]) {
    const timeMs = choose(timeOf(a, lane), timeOf(b, lane));
    if (timeMs < atMs) behind.set(lane, timeMs);
  }
  return { atMs, behind };
}

/** Takes the lanes that are further than a time back to it. */
export function notAfter(position: Position, timeMs: number): Position {
  return position.atMs <= timeMs ? position : joinPositions(position, levelAt(timeMs), Math.min);
}

/** Keeps a position's lanes only if they are of one kind, because a reload may have given a group the other. */
export function lanesOfKind(position: Position, areClusters = false): Position {
  const [first] = position.behind.keys();
  return first === undefined || (clusterOf(first) !== undefined) === areClusters ? position : levelAt(position.atMs);
}
