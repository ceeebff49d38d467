// Sorts the bytes of a 1.0 request into columns. It takes any input: what is not in the usual layout is copied as it is.
import * as c from './columns';

/** The end of each column. */
let forms: u32 = 0;
let choices: u32 = 0;
let integers: u32 = 0;
let floats: u32 = 0;
let times: u32 = 0;
let texts: u32 = 0;

let lastValue: u64 = 0;
let lastTime: u64 = 0;

/** The label that is left out: its address and size, and the bytes that the current series has lost with it. */
let omitted: u32 = 0;
let omittedSize: u32 = 0;
let lostBytes: u32 = 0;

/** A column needs at most twice the input's size, which an input of empty labels or series would reach. */
export function packedRoom(length: u32): u32 {
  return c.HEADER + c.COLUMNS * roomOfColumn(length);
}

function roomOfColumn(length: u32): u32 {
  return 2 * length + c.SLACK;
}

/**
 * Packs the request at DATA into `to`, which has `packedRoom`. A label of `labelSize` bytes may follow the request, and
 * is then left out of the leading labels of each series. Returns the length of the request that the columns hold.
 */
export function pack(length: u32, labelSize: u32, to: u32): u32 {
  const room = roomOfColumn(length);
  forms = to + c.HEADER;
  choices = forms + room;
  integers = choices + room;
  floats = integers + room;
  times = floats + room;
  texts = times + room;
  lastValue = lastTime = 0;
  c.forgetLabels();
  memory.fill(c.SLOTS, 0, 2 << c.SLOT_BITS);

  const stop = c.DATA + length;
  omitted = stop;
  omittedSize = labelSize;
  let packedLength = length;
  let at = c.DATA;
  while (at < stop && <u32>load<u8>(at) == c.SERIES) {
    const end = endOf(at, stop);
    if (end == 0) break;
    const size = <u32>c.varint;
    lostBytes = 0;
    packContent(packLabels(end - size, end), end);
    packedLength -= lostBytes + c.varintSize(size) - c.varintSize(size - lostBytes);
    at = end;
  }
  texts = c.append(texts, at, stop - at);

  let end = join(to, 0, room, forms, to + c.HEADER);
  end = join(to, 1, room, choices, end);
  end = join(to, 2, room, integers, end);
  end = join(to, 3, room, floats, end);
  end = join(to, 4, room, times, end);
  join(to, 5, room, texts, end);
  return packedLength;
}

/** Moves a column to the end of those before it. */
function join(packed: u32, column: u32, room: u32, columnEnd: u32, to: u32): u32 {
  const from = packed + c.HEADER + column * room;
  store<u32>(packed + column * 4, columnEnd - from);
  memory.copy(to, from, columnEnd - from);
  return to + columnEnd - from;
}

/** Returns the end of a field that has a length and ends by `stop`, or else 0. */
@inline
function endOf(field: u32, stop: u32): u32 {
  const from = c.readVarint(field + 1);
  return from == 0 || from > stop || c.varint > <u64>(stop - from) ? 0 : from + <u32>c.varint;
}

/**
 * Writes the leading labels of a series, and returns their end. Each label that was not predicted costs the number of
 * right predictions before it, plus one, and its own number. A 0 says that all others were right.
 */
@inline
function packLabels(from: u32, stop: u32): u32 {
  let at = from;
  let label = c.EDGE;
  let right: u32 = 0;
  while (true) {
    const predicted = c.successorOf(label);
    if (predicted != c.EDGE && isAt(predicted, at, stop)) {
      at += c.sizeOf(predicted);
      label = predicted;
      right++;
      continue;
    }
    if (omittedSize != 0 && areBytesAt(omitted, omittedSize, at, stop)) {
      at += omittedSize;
      lostBytes += omittedSize;
      continue;
    }
    const end = at < stop && <u32>load<u8>(at) == c.LABEL && c.labelCount < c.MAX_LABELS ? endOf(at, stop) : 0;
    if (end == 0 && predicted == c.EDGE) {
      store<u8>(choices++, 0);
      return at;
    }
    choices = c.writeVarint(choices, right + 1);
    const actual = choose(at, end, predicted);
    c.setSuccessor(label, actual);
    if (end == 0) return at;
    at = end;
    label = actual;
    right = 0;
  }
}

/** Writes the number of a label, and its text if it is new. An `end` of 0 means that the labels have ended. */
@inline
function choose(from: u32, end: u32, predicted: u32): u32 {
  if (end == 0) {
    store<u8>(choices++, c.EDGE);
    return c.EDGE;
  }
  // A label whose slot another has taken is written again. That costs a few bytes, and no input can make it slow.
  const slot = c.SLOTS + 2 * hashOf(from, end);
  const known: u32 = load<u16>(slot);
  if (known != c.EDGE && isAt(known, from, end)) {
    choices = c.writeVarint(choices, known);
    return known;
  }
  store<u8>(choices++, c.NEW);
  texts = c.append(texts, from + 1, end - from - 1);
  const label = c.addLabel(from, end - from, predicted);
  store<u16>(slot, label);
  return label;
}

@inline
function hashOf(from: u32, to: u32): u32 {
  let hash: u64 = 0;
  let at = from;
  for (; at + 8 < to; at += 8) hash = rotl<u64>((hash ^ load<u64>(at)) * 0x9e37_79b1_85eb_ca87, 31);
  const last = load<u64>(at) << (<u64>(at + 8 - to) * 8);
  return <u32>((((hash ^ rotl<u64>(last, 31)) + last) * 0x9e37_79b1_85eb_ca87) >> (64 - c.SLOT_BITS));
}

@inline
function isAt(label: u32, at: u32, stop: u32): bool {
  return areBytesAt(c.addressOf(label), c.sizeOf(label), at, stop);
}

@inline
function areBytesAt(known: u32, size: u32, at: u32, stop: u32): bool {
  if (size > stop - at) return false;
  let same: u32 = 0;
  for (let i: u32 = 0; same == i && i < size; i += 32) {
    const low = i8x16.bitmask(i8x16.eq(v128.load(known + i), v128.load(at + i)));
    const high = i8x16.bitmask(i8x16.eq(v128.load(known + i, 16), v128.load(at + i, 16)));
    same += ctz<u32>(~(low | (high << 16)));
  }
  return same >= size;
}

/** Writes the samples that follow the labels, and then all other fields as they are. */
@inline
function packContent(from: u32, stop: u32): void {
  let at = from;
  let form = c.NO_SAMPLE;
  for (let end = sampleEnd(at, stop); end != 0; end = sampleEnd(at, stop)) {
    if (at != from) store<u8>(forms++, form | c.THEN_SAMPLE);
    form = packTime(c.varint) | packValue(at);
    at = end;
  }
  store<u8>(forms++, at == stop ? form : form | c.THEN_FIELDS);
  if (at < stop) texts = c.append(c.writeVarint(texts, stop - at), at, stop - at);
}

/** Returns the end of a sample that has at most a value and then a timestamp, which it leaves in `varint`, or else 0. */
@inline
function sampleEnd(field: u32, stop: u32): u32 {
  const size: u32 = load<u8>(field, 1);
  if (field + 2 + size > stop || <u32>load<u8>(field) != c.SAMPLE) return 0;
  const time = field + (<u32>load<u8>(field, 2) == c.VALUE ? 11 : 2);
  const end = <u32>load<u8>(time) == c.TIMESTAMP ? c.readVarint(time + 1) : 0;
  // The difference of two smaller timestamps fits nine bytes, with its sign.
  return end == field + 2 + size && c.varint >> 62 == 0 ? end : 0;
}

@inline
function packTime(time: u64): u32 {
  const change = <i64>(time - lastTime);
  if (change == 0) return 0;
  times = c.writeVarint(times, <u64>((change << 1) ^ (change >> 63)));
  lastTime = time;
  return c.NEW_TIME;
}

@inline
function packValue(sample: u32): u32 {
  if (<u32>load<u8>(sample, 2) != c.VALUE) return c.NO_VALUE;
  const bits = load<u64>(sample, 3);
  if (bits == lastValue) return c.SAME_VALUE;
  lastValue = bits;
  const value = reinterpret<f64>(bits);
  const integer = value >= 0 && value < 0x1_0000_0000_0000 ? <u64>value : 0;
  if (reinterpret<u64>(<f64>integer) == bits) {
    integers = c.writeVarint(integers, integer);
    return c.INTEGER;
  }
  store<u64>(floats, bits);
  floats += 8;
  return c.FLOAT;
}
