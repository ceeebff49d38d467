import { createHash } from 'node:crypto';

import { notificationKey } from '@tandem/alertmanager';
import type { NotificationDecision } from '@tandem/records';

import type { DraftDecision } from './build-decision.ts';

/** A repeated decision is only counted for this long, and then written again. */
const REWRITE_AFTER_MS = 4 * 3_600_000;
/** Maximum number of group and receiver pairs to remember. */
const MAX_GROUPS = 100_000;

/** The repeats of the previous decision, reported with the next one that is written. */
type RepeatCount = Pick<NotificationDecision, 'repeats' | 'lastRepeatMs'>;

/** The last decision written for a target. */
interface LastDecision {
  readonly digest: string;
  readonly writtenAtMs: number;
  repeats: number;
  lastRepeatMs: number | null;
}

/** The last decisions for a group's receiver. They cover either the whole receiver or each integration. */
interface GroupDecisions {
  isWhole: boolean;
  readonly byTarget: Map<string, LastDecision>;
}

const NEVER: RepeatCount = { repeats: 0, lastRepeatMs: null };

/** Detects decisions that only repeat this instance's previous decision for the same target. */
export class RepeatDetector {
  /** Ordered from least to most recently used. */
  readonly #groups = new Map<string, GroupDecisions>();

  /** Returns the repeat count to write with a new decision, or `undefined` if the decision is itself a repeat. */
  take(decided: DraftDecision): RepeatCount | undefined {
    const { byTarget } = this.#group(decided);
    const key = decisionKey(decided);
    const previous = byTarget.get(key);
    const digest = computeDigest(decided);
    if (digest !== '' && previous?.digest === digest && decided.decidedAtMs - previous.writtenAtMs < REWRITE_AFTER_MS) {
      previous.repeats += 1;
      previous.lastRepeatMs = decided.decidedAtMs;
      return undefined;
    }
    byTarget.set(key, { digest, writtenAtMs: decided.decidedAtMs, ...NEVER });
    return previous === undefined ? NEVER : { repeats: previous.repeats, lastRepeatMs: previous.lastRepeatMs };
  }

  #group({ groupKey, receiver, integration }: DraftDecision): GroupDecisions {
    const isWhole = integration === null;
    const key = `${groupKey}:${receiver}`;
    const group = this.#groups.get(key) ?? { isWhole, byTarget: new Map<string, LastDecision>() };
    this.#groups.delete(key);
    this.#groups.set(key, group);
    // After a switch between whole-receiver and per-integration decisions, nothing is a repeat.
    if (group.isWhole !== isWhole)
      for (const [target, last] of group.byTarget) group.byTarget.set(target, { ...last, digest: '' });
    group.isWhole = isWhole;
    if (this.#groups.size > MAX_GROUPS) this.#groups.delete(this.#groups.keys().next().value ?? '');
    return group;
  }
}

/** Returns the record key, which names the target or, for a decision about all integrations, the receiver. */
export function decisionKey({ groupKey, receiver, integration, index }: DraftDecision): string {
  if (integration === null || index === null) return `${groupKey}:${receiver}`;
  return notificationKey({ groupKey, receiver, integration, index });
}

/** Hashes the fields that must be equal in a repeat. Returns "" for outcomes that are always written. */
function computeDigest(decided: DraftDecision): string {
  const { outcome, reason, claimHolder, mutedBy, alerts, firing, resolved, suppressed } = decided;
  if (outcome !== 'skipped' && outcome !== 'suppressed' && outcome !== 'held') return '';
  if (decided.attempts > 0) return '';
  const ofAlerts = alerts.map(({ fingerprint, resolved: over, silencedBy, inhibitedBy }) => [
    fingerprint,
    over,
    silencedBy,
    inhibitedBy,
  ]);
  const digest = JSON.stringify([outcome, reason, claimHolder, mutedBy, firing, resolved, suppressed, ofAlerts]);
  return createHash('sha1').update(digest).digest('base64');
}
