// Parses a `prometheus.WriteRequest`.
import * as cursor from './cursor';
import { CHECK_SERIES, CHECK_UTF8, FINGERPRINTS, LABEL, REPLICA, REQUEST, SERIES } from './memory';
import * as labelCache from './label-cache';
import * as series from './series';
import * as validate from './validate';
import * as text from './text';

const REQUEST_SERIES: u32 = 0x0a;
const REQUEST_METADATA: u32 = 0x1a;
const SERIES_LABEL: u32 = 0x0a;
const SERIES_SAMPLE: u32 = 0x12;
const SERIES_EXEMPLAR: u32 = 0x1a;
const SERIES_HISTOGRAM: u32 = 0x22;
const LABEL_NAME: u32 = 0x0a;
const LABEL_VALUE: u32 = 0x12;

let walkFlags: i32 = 0;
/** The current series' labels for JavaScript. The leading entries are filled in from `labelCache` on demand. */
let labelsAt: u32 = 0;
let labels: u32 = 0;
/** True if a label outside the fast path is unsorted or violates the limits. */
let hasSuspectLabel: bool = false;

/** Allocates the label lists and returns their end. */
export function allocate(address: u64, most: u32): u64 {
  labelsAt = <u32>address;
  return address + (<u64>most + 1) * LABEL;
}

export function begin(flags: i32): void {
  walkFlags = flags;
  labels = labelsAt;
  labelCache.begin(flags);
}

/** Moves to the next series (1) or record of metadata (2); 0 at the end. */
export function next(stop: u32): i32 {
  while (cursor.at < stop) {
    const from = cursor.at;
    const tag = cursor.tag();
    if (tag == REQUEST_SERIES) {
      readSeries(from, cursor.end(stop));
      return 1;
    }
    if (tag == REQUEST_METADATA) {
      const to = cursor.end(stop);
      series.reset(from, from, to);
      skipStrings(to);
      return 2;
    }
    cursor.skip(tag, stop);
  }
  cursor.finish(stop);
  return 0;
}

/** Publishes the labels for JavaScript. */
export function publish(): void {
  labelCache.list(labelsAt);
  store<i32>(SERIES, <i32>((labels - labelsAt) / LABEL), 60);
  store<i32>(REQUEST, <i32>labelsAt, 24);
}

function readSeries(from: u32, to: u32): void {
  series.reset(from, cursor.at, to);
  hasSuspectLabel = false;
  const next = labelCache.read(cursor.at, to);
  labels = labelsAt + labelCache.count() * LABEL;
  cursor.moveTo(series.readStandardSamples(next, to));
  while (cursor.at < to) readField(to);
  cursor.finish(to);
  if (walkFlags & CHECK_SERIES) checkSeries();
}

/** Reads the fields after a series' leading labels. Returns false if there are more labels among them. */
export function readContent(seriesFrom: u32, from: u32, to: u32): bool {
  series.reset(seriesFrom, seriesFrom, to);
  labels = labelsAt;
  cursor.moveTo(series.readStandardSamples(from, to));
  while (cursor.at < to) readField(to);
  cursor.finish(to);
  return labels == labelsAt;
}

function checkSeries(): void {
  const isNamed = series.metricTo != series.metricFrom;
  if (hasSuspectLabel || labelCache.areSuspect || !isNamed || !validate.isCount((labels - labelsAt) / LABEL)) {
    series.markSuspect();
  }
}

function readField(stop: u32): void {
  const from = cursor.at;
  const tag = cursor.tag();
  if (tag == SERIES_SAMPLE) series.readSample(from, stop);
  else if (tag == SERIES_LABEL) readLabelField(from, cursor.end(stop));
  else if (tag == SERIES_HISTOGRAM) series.readHistogram(from, stop);
  else if (tag == SERIES_EXEMPLAR) {
    series.countExemplar();
    skipExemplar(cursor.end(stop));
  } else cursor.skip(tag, stop);
}

function readLabelField(from: u32, to: u32): void {
  let nameFrom = to;
  let nameTo = to;
  let valueFrom = to;
  let valueTo = to;
  while (cursor.at < to) {
    const tag = cursor.tag();
    if (tag == LABEL_NAME) {
      nameTo = cursor.end(to);
      nameFrom = cursor.at;
      cursor.moveTo(nameTo);
    } else if (tag == LABEL_VALUE) {
      valueTo = cursor.end(to);
      valueFrom = cursor.at;
      cursor.moveTo(valueTo);
    } else cursor.skip(tag, to);
  }
  cursor.finish(to);
  if (walkFlags & CHECK_UTF8) {
    text.requireUtf8(nameFrom, nameTo);
    text.requireUtf8(valueFrom, valueTo);
  }
  if (walkFlags & CHECK_SERIES) checkLabel(nameFrom, nameTo, valueFrom, valueTo);
  addLabel(nameFrom, nameTo, valueFrom, valueTo);
  const role = text.roleOf(nameFrom, nameTo);
  store<i32>(labels - LABEL, role, 16);
  series.noteLabel(role, valueFrom, valueTo);
  if (role == REPLICA) series.addSpan(from, to);
  if ((walkFlags & FINGERPRINTS) == 0 || valueFrom == valueTo || role == REPLICA) return;
  text.hash(nameFrom, nameTo, valueFrom, valueTo);
  series.addToFingerprint(text.hashHigh, text.hashLow);
}

function addLabel(nameFrom: u32, nameTo: u32, valueFrom: u32, valueTo: u32): void {
  store<i32>(labels, <i32>nameFrom);
  store<i32>(labels, <i32>nameTo, 4);
  store<i32>(labels, <i32>valueFrom, 8);
  store<i32>(labels, <i32>valueTo, 12);
  labels += LABEL;
}

/** Checks a label, and that its name comes after the one before it. */
function checkLabel(nameFrom: u32, nameTo: u32, valueFrom: u32, valueTo: u32): void {
  if (!validate.isName(nameFrom, nameTo) || !validate.isNonEmptyValue(valueFrom, valueTo)) hasSuspectLabel = true;
  const listed = (labels - labelsAt) / LABEL;
  if (listed == 0) return;
  const isFirst = listed == labelCache.count();
  const lastFrom = isFirst ? labelCache.lastNameFrom() : load<u32>(labels - LABEL);
  const lastTo = isFirst ? labelCache.lastNameTo() : load<u32>(labels - LABEL, 4);
  if (!validate.isBefore(lastFrom, lastTo, nameFrom, nameTo)) hasSuspectLabel = true;
}

function skipExemplar(to: u32): void {
  while (cursor.at < to) {
    const tag = cursor.tag();
    // Exemplars use the same label field as series.
    if (tag != SERIES_LABEL) cursor.skip(tag, to);
    else if (!skipStrings(cursor.end(to))) hasSuspectLabel = true;
  }
  cursor.finish(to);
}

/**
 * Skips an exemplar label or metadata record, whose strings are in fields 1 to 5. Returns whether a label has a value.
 */
function skipStrings(to: u32): bool {
  cursor.spend();
  if (to - cursor.at > validate.MAX_TEXT_BYTES) series.markSuspect();
  let hasValue = false;
  while (cursor.at < to) {
    const tag = cursor.tag();
    const from = cursor.at;
    cursor.skip(tag, to);
    if ((walkFlags & CHECK_UTF8) && (tag & 7) == 2 && tag < 0x30) {
      cursor.moveTo(from);
      const textTo = cursor.end(to);
      if (tag == LABEL_VALUE) hasValue = textTo != cursor.at;
      text.requireUtf8(cursor.at, textTo);
      cursor.moveTo(textTo);
    }
  }
  cursor.finish(to);
  return hasValue;
}
