import { type LeaseOperation, parseLease } from '../lease-decision.ts';
import type { Lease, LeaseClaim, LeaseOutcome } from '../lease.ts';

/**
 * The compare-and-set. It mirrors `decideLease` and uses the server's clock.
 *
 * KEYS is the lease hash. ARGV is the operation, channel, cluster, TTL in ms, receivedAtMs, and the claim as JSON
 * without its closing brace. The script appends numbers as text because cjson would round them to 14 digits.
 */
export const CHANGE_LEASE = `
local operation, channel, cluster = ARGV[1], ARGV[2], ARGV[3]
local ttl, received = tonumber(ARGV[4]), tonumber(ARGV[5])
local claim = cjson.decode(ARGV[6] .. '}')
local time = redis.call('TIME')
local now_us = tonumber(time[1]) * 1000000 + tonumber(time[2])
local now = math.floor(now_us / 1000)

local text = redis.call('HGET', KEYS[1], cluster)
local stored
if text then
  local ok, value = pcall(cjson.decode, text)
  if ok and type(value) == 'table' and type(value.epoch) == 'number' and type(value.replica) == 'string'
    and type(value.owner) == 'string' and type(value.expiresAtMs) == 'number'
    and type(value.receivedAtMs) == 'number' and type(value.changedAtUs) == 'number' then
    stored = value
  end
end

local same = stored and stored.epoch == claim.epoch and stored.replica == claim.replica
local function refusal()
  if operation == 'acquire' then
    if not stored or same or claim.epoch > stored.epoch then return nil end
    return 'stale-epoch'
  end
  if not stored then return 'missing' end
  local following = operation == 'handOver' and claim.epoch - 1 == stored.epoch
  if not same and not following then return 'stale-epoch' end
  if claim.owner ~= stored.owner then return 'not-owner' end
  if stored.expiresAtMs <= now then return 'expired' end
  return nil
end

local reason = refusal()
if reason then return { reason, stored and text or '' } end
local changed = now_us
if stored then
  if same then received = math.max(received, stored.receivedAtMs) end
  changed = math.max(changed, stored.changedAtUs + 1)
end
local lease = ARGV[6] .. string.format(
  ',"receivedAtMs":%.0f,"expiresAtMs":%.0f,"changedAtUs":%.0f}', received, now + ttl, changed)
redis.call('HSET', KEYS[1], cluster, lease)
redis.call('PUBLISH', channel, lease)
return { 'granted', lease }
`;

/**
 * Removes expired leases. It mirrors `isExpiredFor`, uses the server's clock and leaves malformed entries alone.
 *
 * KEYS is the lease hash. ARGV is the minimum time since expiry in ms, followed by the clusters to check.
 */
export const PURGE_LEASES = `
local time = redis.call('TIME')
local before = tonumber(time[1]) * 1000 + math.floor(tonumber(time[2]) / 1000) - tonumber(ARGV[1])
local removed = 0
for i = 2, #ARGV do
  local text = redis.call('HGET', KEYS[1], ARGV[i])
  local ok, value = pcall(cjson.decode, text or '')
  if ok and type(value) == 'table' and type(value.expiresAtMs) == 'number' and value.expiresAtMs <= before then
    removed = removed + redis.call('HDEL', KEYS[1], ARGV[i])
  end
end
return removed
`;

/** Builds the ARGV of {@link CHANGE_LEASE}. */
export function changeArguments(
  operation: LeaseOperation,
  { cluster, replica, epoch, owner, electedAtMs, receivedAtMs }: LeaseClaim,
  channel: string,
  ttlMs: number,
): readonly (string | number)[] {
  const claim = JSON.stringify({ cluster, replica, epoch, owner, electedAtMs });
  return [operation, channel, cluster, ttlMs, receivedAtMs, claim.slice(0, -1)];
}

const REASONS = ['stale-epoch', 'not-owner', 'expired', 'missing'] as const;

/** Parses the reply of {@link CHANGE_LEASE}, and throws if it is malformed. */
export function readOutcome(reply: unknown): LeaseOutcome {
  const [verdict, text] = Array.isArray(reply) ? (reply as unknown[]) : [];
  const lease = typeof text === 'string' ? parseLease(text) : undefined;
  if (verdict === 'granted' && lease !== undefined) return { outcome: 'granted', lease };
  const reason = REASONS.find((candidate) => candidate === verdict);
  if (reason === undefined) throw new Error('the server gave an unexpected reply');
  return lease === undefined ? { outcome: 'refused', reason } : { outcome: 'refused', reason, current: lease };
}

export interface StoredLease {
  readonly lease: Lease;
  /** The write time, Unix µs on the server's clock. It increases with each change unless the server loses data. */
  readonly changedAtUs: number;
}

/** Parses a stored or published lease, or returns `undefined` if it is malformed. */
export function parseStored(text: string): StoredLease | undefined {
  const lease = parseLease(text);
  if (lease === undefined) return undefined;
  const { changedAtUs } = JSON.parse(text) as { changedAtUs?: unknown };
  return { lease, changedAtUs: typeof changedAtUs === 'number' ? changedAtUs : 0 };
}
