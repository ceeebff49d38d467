import type { Part } from '../plan/records.ts';

/**
 * Requests remembered per replica. Each shard of a Prometheus queue retries before it sends anything new, and a queue
 * has at most 50 shards by default.
 */
const REMEMBERED = 64;

/**
 * Detects requests that were resent after a lost response, so that they count only once towards a replica's health. At
 * capacity, the oldest replica is evicted.
 */
export class ResentRequests {
  readonly #maxReplicas: number;
  readonly #rings = new Map<string, Ring>();

  constructor(maxReplicas: number) {
    this.#maxReplicas = maxReplicas;
  }

  /** Checks whether the same records were seen recently, and remembers them if not. */
  isResent(replica: string, records: readonly Part[]): boolean {
    return this.#getOrCreateRing(replica).checkAndAdd(computeDigest(records));
  }

  #getOrCreateRing(replica: string): Ring {
    const existing = this.#rings.get(replica);
    if (existing !== undefined) return existing;
    if (this.#rings.size >= this.#maxReplicas) {
      const [oldest] = this.#rings.keys();
      if (oldest !== undefined) this.#rings.delete(oldest);
    }
    const ring = new Ring();
    this.#rings.set(replica, ring);
    return ring;
  }
}

/** The newest digests of a replica. */
class Ring {
  readonly #digests = new Int32Array(REMEMBERED);
  #next = 0;

  /** Checks for a digest. A new digest replaces the oldest. */
  checkAndAdd(digest: number): boolean {
    if (this.#digests.includes(digest)) return true;
    this.#digests[this.#next] = digest;
    this.#next = (this.#next + 1) % REMEMBERED;
    return false;
  }
}

/** Returns a non-zero 32-bit FNV-1a digest of the records' descriptions. */
function computeDigest(records: readonly Part[]): number {
  let digest = 0x811c9dc5;
  for (const { headers, sizeBytes } of records) {
    const { shard = 0, samples, span } = headers;
    const { minTimestampMs = 0, maxTimestampMs = 0 } = span ?? {};
    for (const word of [shard, samples, sizeBytes, minTimestampMs, minTimestampMs / 2 ** 32, maxTimestampMs]) {
      digest = Math.imul(digest ^ word, 0x01000193);
      digest ^= digest >>> 15;
    }
  }
  return digest === 0 ? 1 : digest;
}
