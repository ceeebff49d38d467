// Prometheus writes no stale markers when a whole job is removed, or a target during a restart. If those targets had a
// cluster label of their own, that name would seem to be a dead cluster (SPEC.md of dedup, "The life of a cluster").

/** The series of one request that have one cluster and replica. */
export interface SentName {
  readonly cluster: string;
  /** It is empty for series without a replica. */
  readonly replica: string;
  /** The keys of its scrape targets. Series without a replica all count as one target. */
  readonly targets: readonly number[];
  readonly hasUp: boolean;
}

/** A scrape target of another name. */
interface Companion {
  readonly cluster: string;
  readonly target: number;
}

/** Its times are those of the server's samples, so a backlog makes no name overdue. */
interface AccompaniedName {
  /** The targets that the server has sent in one request with this name, newest last. */
  companions: readonly Companion[];
  seenAtMs: number;
  /** The longest recent time between two requests in which the server has sent this name. */
  pauseMs: number;
  toldAtMs: number;
}

interface Server {
  readonly names: Map<string, AccompaniedName>;
  /** It has sent two replicas in one request, so its names may belong to servers that die one by one. */
  isRelay: boolean;
}

/** Prometheus keeps a request back for this long by default. */
const BATCH_DEADLINE_MS = 5000;
/** After two pauses and this long, dedup has either let a name go or called it silent. */
const TOLD_FOR_MS = 120_000;
const MAX_COMPANIONS = 16;
const MAX_NAMES_OF_SERVER = 1024;
/** Ingest tracks this many Prometheus servers. For one more, it forgets the one whose last request is oldest. */
const MAX_SERVERS = 256;

/**
 * Finds names that a Prometheus has stopped sending while it goes on with others. It need not know which name is the
 * server's own. An address may be a proxy's, so only targets that have shared a request are taken for one server's.
 */
export class RemovedNames {
  /** In the order of their last request. */
  readonly #servers = new Map<string, Server>();

  /**
   * Learns from one request of a Prometheus, and returns the names that are overdue from the same server.
   *
   * @param origin its tenant and address
   * @param newestMs its newest sample
   */
  after(origin: string, sent: readonly SentName[], newestMs: number): readonly string[] {
    const replicas = new Set(sent.map(({ replica }) => replica));
    const servers = [...replicas].flatMap((replica) => this.#serverOf(`${origin}\n${replica}`, sent.length > 1) ?? []);
    for (const server of servers) server.isRelay ||= replicas.size > 1;
    const [server] = servers;
    if (server === undefined || server.isRelay) return [];
    for (const name of sent) hear(server, name, sent, newestMs);
    return overdueNames(server, sent, newestMs);
  }

  /** Most servers send a single name, and are never tracked. */
  #serverOf(id: string, hasSeveralNames: boolean): Server | undefined {
    const server = this.#servers.get(id) ?? (hasSeveralNames ? { names: new Map(), isRelay: false } : undefined);
    if (server === undefined) return undefined;
    this.#servers.delete(id);
    const [oldest = ''] = this.#servers.set(id, server).keys();
    if (this.#servers.size > MAX_SERVERS) this.#servers.delete(oldest);
    return server;
  }
}

function hear({ names }: Server, { cluster, hasUp }: SentName, sent: readonly SentName[], newestMs: number): void {
  const found = hasUp ? companionsOf(cluster, sent) : [];
  const known = names.get(cluster);
  if (known === undefined) {
    if (found.length > 0 && names.size < MAX_NAMES_OF_SERVER)
      names.set(cluster, { companions: found, seenAtMs: newestMs, pauseMs: 0, toldAtMs: -Infinity });
    return;
  }
  const gapMs = Math.max(0, newestMs - known.seenAtMs);
  known.pauseMs = Math.max(gapMs, known.pauseMs - gapMs);
  known.seenAtMs += gapMs;
  const older = known.companions.filter((old) => !found.some((each) => isSame(each, old)));
  known.companions = [...older, ...found].slice(-MAX_COMPANIONS);
}

/** A request replaces at most half of a name's companions, because one job may have several names and end as a whole. */
function companionsOf(cluster: string, sent: readonly SentName[]): readonly Companion[] {
  return sent
    .slice(0, MAX_COMPANIONS / 2)
    .flatMap(({ cluster: other, targets: [target] }) =>
      other === cluster || target === undefined ? [] : [{ cluster: other, target }],
    );
}

function isSame(one: Companion, other: Companion): boolean {
  return one.cluster === other.cluster && one.target === other.target;
}

function overdueNames({ names }: Server, sent: readonly SentName[], newestMs: number): readonly string[] {
  const isSent = ({ cluster, target }: Companion): boolean =>
    sent.some((name) => name.cluster === cluster && name.targets.includes(target));
  const overdue: string[] = [];
  for (const [cluster, name] of names) {
    const unseenMs = newestMs - name.seenAtMs;
    if (unseenMs > 2 * name.pauseMs + TOLD_FOR_MS) names.delete(cluster);
    else if (unseenMs > name.pauseMs + BATCH_DEADLINE_MS && newestMs - name.toldAtMs >= BATCH_DEADLINE_MS) {
      if (!name.companions.some(isSent)) continue;
      name.toldAtMs = newestMs;
      overdue.push(cluster);
    }
  }
  return overdue;
}
