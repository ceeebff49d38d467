// Restores the exact bytes that `pack.as` was given. It traps on columns that are damaged or would give too much.
import * as c from './columns';

/** The next byte of each column. */
let forms: u32 = 0;
let choices: u32 = 0;
let integers: u32 = 0;
let floats: u32 = 0;
let times: u32 = 0;
let texts: u32 = 0;
let textsEnd: u32 = 0;

/** The next byte of the output, and the end of its room. */
let out: u32 = 0;
let outEnd: u32 = 0;

let lastValue: u64 = 0;
let lastTime: u64 = 0;

/** Unpacks `size` bytes at DATA into exactly `length` bytes at `to`, after which SLACK must be free. */
export function unpack(size: u32, to: u32, length: u32): void {
  check(size >= c.HEADER);
  textsEnd = c.DATA + size;
  forms = c.DATA + c.HEADER;
  const formsEnd = (choices = endOfColumn(0, forms));
  const choicesEnd = (integers = endOfColumn(1, choices));
  const integersEnd = (floats = endOfColumn(2, integers));
  const floatsEnd = (times = endOfColumn(3, floats));
  const timesEnd = (texts = endOfColumn(4, times));
  check(endOfColumn(5, texts) == textsEnd);
  out = to;
  outEnd = to + length;
  lastValue = lastTime = 0;
  c.forgetLabels();

  // Every step writes to the output, whose bound therefore also ends a walk that has left its column.
  while (forms < formsEnd) unpackSeries();
  copy(texts, textsEnd - texts);
  check(forms == formsEnd && choices == choicesEnd && integers == integersEnd);
  check(floats == floatsEnd && times == timesEnd && out == outEnd);
}

@inline
function check(isValid: bool): void {
  if (!isValid) unreachable();
}

function endOfColumn(column: u32, from: u32): u32 {
  const size = load<u32>(c.DATA + column * 4);
  check(size <= textsEnd - from);
  return from + size;
}

/** Returns the end of a varint, whose value is then in `varint`. */
@inline
function skipVarint(from: u32): u32 {
  const end = c.readVarint(from);
  check(end != 0 && end <= textsEnd);
  return end;
}

/** A series is written before its length is known, so the output may be a byte too long for a moment. */
@inline
function copy(from: u32, size: u32): void {
  check(<u64>out + size <= <u64>outEnd + 1);
  out = c.append(out, from, size);
}

@inline
function unpackSeries(): void {
  const series = out;
  // Most series have a length of two bytes. The others are moved afterwards.
  const content = (out += 3);
  unpackLabels();
  unpackContent();
  const size = out - content;
  const moved = series + 1 + c.varintSize(size);
  out = moved + size;
  check(out <= outEnd);
  if (moved != content) memory.copy(moved, content, size);
  store<u8>(series, c.SERIES);
  c.writeVarint(series + 1, size);
}

@inline
function unpackLabels(): void {
  let label = c.EDGE;
  while (true) {
    choices = skipVarint(choices);
    // A 0 wraps around, and so follows the predictions to their end.
    let right = <u32>c.varint - 1;
    let predicted = c.successorOf(label);
    for (; right > 0 && predicted != c.EDGE; right--) {
      writeLabel((label = predicted));
      predicted = c.successorOf(label);
    }
    if (right > 0) return;
    choices = skipVarint(choices);
    check(c.varint < <u64>c.labelCount);
    const actual = c.varint == c.NEW ? takeLabel(predicted) : <u32>c.varint;
    c.setSuccessor(label, actual);
    if (actual == c.EDGE) return;
    writeLabel((label = actual));
  }
}

/** The column of texts has labels without their tag. */
@inline
function writeLabel(label: u32): void {
  store<u8>(out++, c.LABEL);
  copy(c.addressOf(label), c.sizeOf(label));
}

@inline
function takeLabel(predicted: u32): u32 {
  const from = texts;
  takeText();
  check(c.labelCount < c.MAX_LABELS);
  return c.addLabel(from, texts - from, predicted);
}

/** Steps over a length and the bytes that it counts, and returns their start. */
@inline
function takeText(): u32 {
  const from = skipVarint(texts);
  check(c.varint <= <u64>(textsEnd - from));
  texts = from + <u32>c.varint;
  return from;
}

@inline
function unpackContent(): void {
  let form: u32;
  do {
    form = load<u8>(forms++);
    if (form >= c.NO_SAMPLE) break;
    unpackSample(form);
  } while ((form & c.THEN_SAMPLE) != 0);
  if ((form & c.THEN_FIELDS) == 0) return;
  const from = takeText();
  copy(from, texts - from);
}

@inline
function unpackSample(form: u32): void {
  check(out <= outEnd);
  const sample = out;
  let at = sample + 2;
  const place = form & c.FLOAT;
  if (place == c.INTEGER) {
    integers = skipVarint(integers);
    lastValue = reinterpret<u64>(<f64>c.varint);
  } else if (place == c.FLOAT) {
    lastValue = load<u64>(floats);
    floats += 8;
  }
  if (place != c.NO_VALUE) {
    store<u8>(at, c.VALUE);
    store<u64>(at, lastValue, 1);
    at += 9;
  }
  if ((form & c.NEW_TIME) != 0) {
    times = skipVarint(times);
    lastTime += (c.varint >> 1) ^ -(c.varint & 1);
  }
  store<u8>(at, c.TIMESTAMP);
  out = c.writeVarint(at + 1, lastTime);
  store<u16>(sample, c.SAMPLE | ((out - sample - 2) << 8));
}
