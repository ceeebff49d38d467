import { HOLE_INTERVALS } from '@tandem/prometheus/series';
import { describesScrapes, isUpKey, type TargetRuns, upKeyOf } from '@tandem/remote-write';

import type { BodySamples } from '../../output/body-samples.ts';
import type { HoldReason, SampleGate } from '../../output/repeat-tracker.ts';
import { NOTHING_HELD } from '../../output/watermark.ts';
import { showsRemoval } from '../evidence/removal.ts';
import { Reports } from '../evidence/reports.ts';
import type { Report } from '../evidence/signs.ts';
import type { Candidate, OutputView } from '../output-view.ts';
import type { Listed } from '../sent/listed.ts';
import type { OpenTarget } from '../sent/open-target.ts';
import type { OpenTargets } from '../sent/open-targets.ts';
import { mayReorder, isBacklog, isOfScrape } from '../situation.ts';
import { RECENT_MS } from '../waits.ts';

/** A sample that is `looked-at` goes to the table right after its record, and one that `waits` at the next tick. */
type Verdict = 'passes' | 'waits' | 'looked-at';

/** What the gate has found out about one target. Each part is worked out when a sample first needs it. */
interface Finding {
  readonly key: number;
  readonly open: OpenTarget | undefined;
  /** The rows of which earlier samples wait, and those that this record adds. */
  earlier?: ReadonlySet<number>;
  readonly held: Set<number>;
  isSupplied?: boolean;
  replacedMs?: number;
  /** The last report, and the time for which it was made. */
  report?: readonly [sinceMs: number, report: Report];
  /** Whether the scrape of the last marker has succeeded. A failed one has a marker for each series. */
  scraped?: readonly [markerMs: number, hasSucceeded: boolean];
  /** The rows of its `up`. */
  ups?: readonly number[];
  /** The timestamps at which this record has data of the target. */
  dataMs?: readonly number[];
}

/**
 * Lets the elected replica's samples pass on arrival, unless there is a sign that it lacks something (SPEC.md, "On
 * arrival"). Most samples plainly continue their series, and never come here.
 */
export class ElectedGate implements SampleGate {
  /** The targets of which samples were held, and whether each is to be looked at right away. */
  readonly heldKeys = new Map<number, boolean>();
  /** The oldest sample and marker among them that the pace of their series does not announce. */
  readonly held = { ...NOTHING_HELD };
  heldMarkers = 0;
  /** These are valid until the filter gets its next record. */
  samples: BodySamples | undefined;
  readonly #view: OutputView;
  readonly #open: OpenTargets;
  readonly #reports: Reports;
  readonly #sent: Listed;
  readonly #epoch: number;
  readonly #findings = new Map<number, Finding>();
  #runs: TargetRuns = { keys: [], counts: [] };

  constructor(view: OutputView, open: OpenTargets, sent: Listed, epoch: number) {
    this.#view = view;
    this.#open = open;
    this.#reports = new Reports(view, open);
    this.#sent = sent;
    this.#epoch = epoch;
  }

  plan(samples: BodySamples, runs: TargetRuns): void {
    this.samples = samples;
    this.#runs = runs;
  }

  passesWhole(run: number): boolean {
    const key = this.#runs.keys[run] ?? 0;
    // With timestamps of its own, a sample can continue its series and still overtake one that waits.
    const mayOvertake = this.heldKeys.has(key) || this.#open.all.get(key)?.isUnsettled === true;
    return !this.#view.isZeroPoor(key) && !mayOvertake;
  }

  hold(run: number, row: number, samples: BodySamples, position: number): HoldReason | undefined {
    const { table, sources } = this.#view;
    const key = this.#runs.keys[run];
    if (key === undefined) return undefined;
    const source = sources.get(table.source(row));
    const reason = source === undefined || source.epoch === this.#epoch ? 'fill' : 'seam';
    const sent = this.#sent;
    const timestampMs = samples.timestampMs(position);
    if (timestampMs <= table.lastMs(row)) return source?.replica === sent.replica ? undefined : reason;
    const isStale = samples.isStale(position);
    let finding = this.#findings.get(key);
    if (finding === undefined)
      this.#findings.set(key, (finding = { key, open: this.#open.all.get(key), held: new Set() }));
    const verdict = this.#judge(finding, { sent, row, timestampMs, isStale }, samples.value(position));
    if (verdict === 'passes') return undefined;
    if (isStale) this.heldMarkers++;
    finding.held.add(row);
    this.heldKeys.set(key, this.heldKeys.get(key) === true || verdict === 'looked-at');
    if (isStale) this.held.markerMs = Math.min(this.held.markerMs, timestampMs);
    else if (!this.#view.isRunning(row)) this.held.sampleMs = Math.min(this.held.sampleMs, timestampMs);
    return reason;
  }

  #judge(finding: Finding, sample: Candidate, value: number): Verdict {
    const view = this.#view;
    const { key } = finding;
    const { row, timestampMs, isStale } = sample;
    // Nobody knows which samples of such a target wait, and none may be overtaken.
    if (finding.open?.isUnsettled === true && !finding.open.isLoaded) return 'waits';
    const isOthers = view.isLive(row) && view.sourceOf(row) !== this.#sent.replica;
    if (isOthers && view.isRunning(row)) return 'waits';
    finding.earlier ??= finding.open?.heldRows(view) ?? new Set();
    if (finding.earlier.has(row) || finding.held.has(row)) return 'waits';
    if (view.isRunning(row))
      return isStale ? this.#judgeMarker(finding, sample) : this.#judgeStep(finding, sample, value);
    if (isStale) return isOthers ? 'waits' : 'passes';
    if ((finding.isSupplied ??= view.isSupplied(key))) return 'waits';
    // Before a move, a series that only the new source has would stand beside those of the old one.
    if (timestampMs < (finding.replacedMs ??= view.replacedMs(key))) return 'waits';
    // A late request of a backlog must not start a target whose other series still wait with earlier samples.
    if (finding.earlier.size > 0 && this.#mayHaveOvertaken(timestampMs)) return 'looked-at';
    return isOthers || this.#isTroubled(finding, view.recent(key)?.seenMs) ? 'looked-at' : 'passes';
  }

  /** Judges a sample that continues a series of its own replica. */
  #judgeStep(finding: Finding, { row, timestampMs }: Candidate, value: number): Verdict {
    const view = this.#view;
    const { table } = view;
    if (view.isZeroPoor(finding.key) && (value === 0) !== (table.value(row) === 0)) return 'looked-at';
    const intervalMs = table.intervalMs(row);
    if (timestampMs - table.lastMs(row) <= HOLE_INTERVALS * intervalMs) return 'passes';
    // Two samples show no beat yet, so this hole may be a real one.
    const isYoung = intervalMs > 0 && table.timestampsOf(row).length < 3;
    // Timestamps of its own may always be old, so it counts how much older than usual this one is.
    const scrapedMs = Math.min(this.#sent.newestMs, timestampMs + table.seenMs(row) - table.lastMs(row));
    if (isYoung && this.#mayHaveOvertaken(scrapedMs)) return 'waits';
    if (!this.#canFill) return 'passes';
    return this.#hasBeat(finding, row) || this.#isTroubled(finding, table.seenMs(row)) ? 'looked-at' : 'passes';
  }

  /**
   * Checks whether a series has a scraper's timestamps, so that a hole means something. Among many series with timestamps
   * of their own some are steady by chance, and looking at each of their holes would double the work.
   */
  #hasBeat(finding: Finding, row: number): boolean {
    const view = this.#view;
    const { table } = view;
    const { key } = finding;
    // A series that has just come back from a standby shows its interval only in the replicas' own samples.
    if (table.sourceChangedMs(row) !== -Infinity && !(table.intervalMs(row) > 0 && table.steadySteps(row) === 0))
      return true;
    if (!view.showsInterval(key, row)) return false;
    if (describesScrapes(key)) return true;
    finding.ups ??= view.liveRows(upKeyOf(key));
    const newestMs = table.timestampsOf(row).slice(0, 2);
    if (finding.ups.some((up) => newestMs.every((timeMs) => view.isOnBeat(up, timeMs)))) return true;
    return (
      table.steadySteps(row) >= 2 && (finding.ups.length === 0 || this.#reports.hasFalteredSince(table.seenMs(row)))
    );
  }

  /** A stale marker passes if the rest of its scrape shows that this has not failed. */
  #judgeMarker(finding: Finding, sample: Candidate): Verdict {
    const { row } = sample;
    const { table, situation } = this.#view;
    const { key } = finding;
    if (!this.#canFill) return 'passes';
    const isWaiting = (finding.earlier?.size ?? 0) > 0;
    const distanceMs = this.#view.distanceMs(sample);
    // A series with one sample that is this old would be forgotten before its marker has waited.
    if (distanceMs > RECENT_MS && table.timestampsOf(row).length === 1 && !isWaiting) return 'passes';
    const intervalMs = table.intervalMs(row) || this.#view.scrapeIntervalMs(key);
    if (distanceMs > HOLE_INTERVALS * intervalMs) return isWaiting ? 'waits' : 'looked-at';
    if (!situation.fills || describesScrapes(key) || this.#hasScrapedAt(finding, sample)) {
      return finding.isSupplied === true ? 'waits' : 'passes';
    }
    return isWaiting ? 'waits' : 'looked-at';
  }

  /** Checks whether the output or this record shows data at a marker's time, an `up` that is not 0, or a removal. */
  #hasScrapedAt(finding: Finding, marker: Candidate): boolean {
    if (this.#sent.hasTrueEnds) return true;
    const { timestampMs } = marker;
    if (finding.scraped?.[0] !== timestampMs) finding.scraped = [timestampMs, this.#findScrape(finding, marker)];
    return finding.scraped[1];
  }

  #findScrape(finding: Finding, { row, timestampMs }: Candidate): boolean {
    const { key } = finding;
    const target = this.#view.recent(key);
    const isThen = (scrapeMs: number): boolean => isOfScrape(timestampMs, scrapeMs);
    if (target?.hasData === true && target.source === this.#sent.replica && isThen(target.lastMs)) return true;
    if ((finding.dataMs ??= this.#dataTimesOf(key)).some(isThen)) return true;
    const up = this.#sent.scrapesOf(upKeyOf(key)).find((scrape) => isThen(scrape.timestampMs));
    if (up !== undefined) return up.content !== 'zeros';
    // An `up` that several scrapes share has shorter distances than their series.
    const intervalMs = Math.max(this.#view.scrapeIntervalMs(key), this.#view.table.intervalMs(row));
    if (showsRemoval(this.#sent, key, timestampMs, intervalMs)) return true;
    return ['well', 'removed'].includes(this.#reports.at(upKeyOf(key), NaN, timestampMs));
  }

  #dataTimesOf(key: number): readonly number[] {
    const { keys, counts } = this.#runs;
    const times = new Set<number>();
    for (let run = 0, from = 0; run < keys.length; from += counts[run++] ?? 0) {
      for (let at = from; keys[run] === key && at < from + (counts[run] ?? 0); at++) {
        if (this.samples?.isStale(at) === false) times.add(this.samples.timestampMs(at));
      }
    }
    return [...times];
  }

  /**
   * Checks whether the elected replica may have missed a scrape of a target since a time. No series of it may then run
   * ahead of the others, because that would hide the hole.
   */
  #isTroubled(finding: Finding, sinceMs: number | undefined): boolean {
    const { key, earlier, held } = finding;
    if (sinceMs === undefined || sinceMs === -Infinity || !this.#canFill) return false;
    if ((earlier?.size ?? 0) + held.size > 0) return true;
    if (finding.report?.[0] !== sinceMs) finding.report = [sinceMs, this.#reportSince(key, sinceMs)];
    const [, report] = finding.report;
    return report === 'none' ? this.#reports.hasFalteredSince(sinceMs) : report !== 'well' && report !== 'removed';
  }

  #reportSince(key: number, sinceMs: number): Report {
    if (isUpKey(key)) return 'none';
    const report = this.#reports.since(upKeyOf(key), sinceMs);
    return report === 'well' && this.#reports.mayHideFailure(upKeyOf(key), sinceMs) ? 'failing' : report;
  }

  /** Whether a hole can be filled at all: by a standby, or by a request that was overtaken. */
  get #canFill(): boolean {
    const { situation } = this.#view;
    return situation.replicas.length > 1 || mayReorder(situation, this.#sent.replica);
  }

  #mayHaveOvertaken(timestampMs: number): boolean {
    const { arrivedMs, replica } = this.#sent;
    return isBacklog(timestampMs, arrivedMs) && mayReorder(this.#view.situation, replica);
  }
}
