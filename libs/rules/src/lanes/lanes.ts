// A lane is a tenant, or one cluster of a tenant. Each lane goes through a group's evaluations at its own pace.

/** A tenant's name, followed by a line break and the cluster's in a lane for one cluster. */
export type Lane = string;

export function laneOf(tenant: string, cluster?: string): Lane {
  return cluster === undefined ? tenant : `${tenant}\n${cluster}`;
}

/** No tenant's name has this character. */
const RECORDING = '\t';

/** The names are forgotten at this number, so that clusters which come and go do not fill the memory. */
const MAX_KEPT_NAMES = 10_000;

/**
 * Keeps the results of a function that derives one name from another. Each step of a rule group looks up all its lanes
 * in several maps, and V8 has to hash a string that has just been made.
 */
function remembered(derive: (lane: Lane) => Lane): (lane: Lane) => Lane {
  const names = new Map<Lane, Lane>();
  return (lane) => {
    const known = names.get(lane);
    if (known !== undefined) return known;
    if (names.size >= MAX_KEPT_NAMES) names.clear();
    const name = derive(lane);
    names.set(lane, name);
    return name;
  };
}

const withMark = remembered((lane) => RECORDING + lane);
const withoutMark = remembered((lane) => lane.slice(RECORDING.length));

/**
 * Where alerts cannot wait for all samples, a lane's recording rules follow it in a lane of their own. That one is never
 * ahead, and a position that does not name it has it where the other is.
 */
export function recordingLaneOf(lane: Lane): Lane {
  return isRecordingLane(lane) ? lane : withMark(lane);
}

export function isRecordingLane(lane: Lane): boolean {
  return lane.startsWith(RECORDING);
}

/** Returns the lane that a recording lane follows, and any other as it is. */
export function leadingLaneOf(lane: Lane): Lane {
  return isRecordingLane(lane) ? withoutMark(lane) : lane;
}

/** What a tick does in a lane. It is `whole`, or first `provisional` for its alerts and later `recording`. */
export type Pass = 'whole' | 'provisional' | 'recording';

/** Returns the pass of a tick that includes a lane, its recording lane or both. */
export function passIn(lane: Lane, includes: (lane: Lane) => boolean): Pass | undefined {
  if (includes(recordingLaneOf(lane))) return includes(lane) ? 'whole' : 'recording';
  return includes(lane) ? 'provisional' : undefined;
}

export function tenantOf(lane: Lane): string {
  const name = leadingLaneOf(lane);
  return name.includes('\n') ? name.slice(0, name.indexOf('\n')) : name;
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
  if (behind.size === 0) return atMs;
  return behind.get(lane) ?? behind.get(leadingLaneOf(lane)) ?? atMs;
}

/** Returns the last tick of a lane's recording rules. */
export function recordedTimeOf(position: Position, lane: Lane): number {
  return position.behind.size === 0 ? position.atMs : timeOf(position, recordingLaneOf(lane));
}

/** Names the recording lane of every lane that is behind, so that the two can be moved separately. */
export function withRecordingLanes(position: Position): Position {
  if (position.behind.size === 0) return position;
  const behind = new Map(position.behind);
  for (const lane of position.behind.keys()) behind.set(recordingLaneOf(lane), recordedTimeOf(position, lane));
  return { atMs: position.atMs, behind };
}

/** Leaves out the recording lanes that have caught up. */
export function withoutLevelLanes({ atMs, behind }: Position): Position {
  const needed = new Map<Lane, number>();
  behind.forEach((timeMs, lane) => {
    if (!isRecordingLane(lane) || timeMs !== behind.get(leadingLaneOf(lane))) needed.set(lane, timeMs);
  });
  return { atMs, behind: needed };
}

/** Returns how far the alerts have come. */
export function withoutRecordingLanes({ atMs, behind }: Position): Position {
  return { atMs, behind: new Map([...behind].filter(([lane]) => !isRecordingLane(lane))) };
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
