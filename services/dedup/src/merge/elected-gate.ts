import { HOLE_INTERVALS } from '@tandem/prometheus/series';
import type { TargetRuns } from '@tandem/remote-write';

import type { BodySamples } from '../output/body-samples.ts';
import { type EmittedTarget, scrapeTimeMs } from '../output/emitted-targets.ts';
import type { HoldReason, SampleGate } from '../output/repeat-tracker.ts';
import { NOTHING_HELD } from '../output/watermark.ts';
import type { OpenTargets } from './open-targets.ts';
import type { Candidate, OutputView } from './output-view.ts';
import { isBacklog, reachMs } from './situation.ts';

/** How far the samples of one target in a body may pass. */
interface Pass {
  readonly key: number;
  readonly target: EmittedTarget | undefined;
  /** The time of the newest scrape that passes. */
  untilMs: number;
  isRunning: boolean;
  /** Whether earlier samples wait, so that no newer scrape may pass. */
  isBlocked: boolean;
  /** Whether any samples wait. */
  isHeld: boolean;
}

/** Lets the elected replica's scrapes pass on arrival where they plainly continue their target, and holds the others. */
export class ElectedGate implements SampleGate {
  /** The targets of which samples were held. */
  readonly heldKeys = new Set<number>();
  /** The oldest sample and marker among them that the pace of their series does not announce. */
  readonly held = { ...NOTHING_HELD };
  heldMarkers = 0;
  /** Whether every sample passed that is newer than the last of its series. */
  passedAll = true;
  /** These are valid until the filter gets its next record. */
  samples: BodySamples | undefined;
  readonly #view: OutputView;
  readonly #open: OpenTargets;
  readonly #sent: Candidate['sent'];
  readonly #epoch: number;
  #passes: readonly Pass[] = [];

  constructor(view: OutputView, open: OpenTargets, sent: Candidate['sent'], epoch: number) {
    this.#view = view;
    this.#open = open;
    this.#sent = sent;
    this.#epoch = epoch;
  }

  plan(samples: BodySamples, { keys, counts }: TargetRuns): void {
    this.samples = samples;
    const byKey = new Map<number, Pass>();
    let from = 0;
    this.#passes = keys.map((key, run) => {
      const pass = byKey.get(key) ?? this.#begin(key);
      byKey.set(key, pass);
      const to = Math.min(samples.length, from + (counts[run] ?? 0));
      if (!pass.isBlocked) this.#advance(pass, samples, from, to);
      from = to;
      return pass;
    });
  }

  passesWhole(run: number, samples: BodySamples, from: number, to: number): boolean {
    const pass = this.#passes[run];
    if (pass === undefined) return true;
    for (let position = from; position < to; position++) {
      const timestampMs = samples.timestampMs(position);
      if (timestampMs <= pass.untilMs) continue;
      pass.isHeld ||= scrapeTimeMs(timestampMs, this.#sent.receivedAtMs) > pass.untilMs;
      return false;
    }
    return !pass.isHeld;
  }

  hold(run: number, row: number, samples: BodySamples, position: number): HoldReason | undefined {
    const view = this.#view;
    const pass = this.#passes[run];
    if (pass === undefined) return undefined;
    const { key, target, untilMs, isHeld } = pass;
    const reason = target === undefined || target.epoch === this.#epoch ? 'fill' : 'seam';
    const sent = this.#sent;
    const timestampMs = samples.timestampMs(position);
    if (timestampMs <= view.table.lastMs(row)) return view.sourceOf(row) === sent.replica ? undefined : reason;
    const isStale = samples.isStale(position);
    const isDue = scrapeTimeMs(timestampMs, sent.receivedAtMs) <= untilMs;
    const verdict = isDue
      ? view.admit(target, { sent, row, timestampMs, isStale, isSettled: false }, isHeld, NaN)
      : 'wait';
    if (verdict === 'emit') return undefined;
    this.passedAll = false;
    if (isStale) this.heldMarkers++;
    if (verdict === 'drop') return reason;
    this.heldKeys.add(key);
    if (isStale) this.held.markerMs = Math.min(this.held.markerMs, timestampMs);
    else if (!view.isSeriesRunning(target, row)) this.held.sampleMs = Math.min(this.held.sampleMs, timestampMs);
    return reason;
  }

  #begin(key: number): Pass {
    const view = this.#view;
    const target = view.live(key);
    const isRunning = target !== undefined && view.isRunning(key, target);
    const lastMs = target?.lastMs ?? -Infinity;
    const isOwn = target === undefined || target.source === this.#sent.replica;
    if (this.#open.isFull || (isOwn && !view.situation.fills && !this.#sent.isUnordered)) {
      return { key, target, isRunning, untilMs: Infinity, isBlocked: true, isHeld: false };
    }
    const continues = isOwn && (target === undefined || (isRunning && target.epoch === this.#epoch));
    const isBlocked = !continues || this.#hasOffers(key, isRunning);
    return { key, target, isRunning, untilMs: isOwn ? lastMs : -Infinity, isBlocked, isHeld: isBlocked };
  }

  /** Checks whether the elected replica has scrapes that wait, or a standby has some that would start the target. */
  #hasOffers(key: number, isRunning: boolean): boolean {
    const open = this.#open.all.get(key);
    if (open === undefined) return false;
    const { situation, targets } = this.#view;
    // This also holds for a target that starts anew: what is no newer than its output does not wait.
    const lastMs = targets.all.get(key)?.lastMs ?? -Infinity;
    open.trim(reachMs(this.#view.describe(key), situation));
    return [...open.copies(situation)].some(([replica, scrapes]) =>
      scrapes.some(
        ({ timeMs, kind }) => timeMs > lastMs && (isRunning ? replica === situation.elected : kind !== 'end'),
      ),
    );
  }

  /** Follows the scrapes for as long as each has data and leaves no hole. Their stale markers then pass too. */
  #advance(pass: Pass, samples: BodySamples, from: number, to: number): void {
    const { key, target } = pass;
    for (let position = from; position < to; position++) {
      const timestampMs = samples.timestampMs(position);
      if (timestampMs <= pass.untilMs || samples.isStale(position)) continue;
      const timeMs = scrapeTimeMs(timestampMs, this.#sent.receivedAtMs);
      const isData = timeMs === timestampMs && (samples.value(position) !== 0 || !this.#view.isZeroPoor(key));
      if (timeMs <= pass.untilMs || (pass.isRunning && !isData)) continue;
      // Only all the requests together show whether a part of this scrape has been overtaken.
      if (this.#sent.isUnordered && isBacklog(timeMs, this.#sent.arrivedMs)) {
        pass.isBlocked = true;
        return;
      }
      if (pass.isRunning && target !== undefined) {
        const row = this.#view.table.find(samples.high(position), samples.low(position));
        if (!(timeMs - pass.untilMs <= this.#widestStepMs(target, row))) continue;
      }
      pass.untilMs = timeMs;
      pass.isRunning = isData;
    }
  }

  /** Returns the distance after which a series has a hole. Only the first two scrapes pass without a known interval. */
  #widestStepMs(target: EmittedTarget, row: number): number {
    const { table, targets } = this.#view;
    const isKnown = targets.isMember(target, row);
    const intervalMs = (isKnown && table.intervalMs(row)) || targets.shapeOf(target).intervalMs;
    const isYoung = !isKnown || table.oldestMs(row) === table.lastMs(row);
    return HOLE_INTERVALS * intervalMs || (isYoung ? Infinity : 0);
  }
}
