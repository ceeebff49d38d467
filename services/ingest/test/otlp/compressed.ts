// One request in JSON of over 64 KiB, as the libraries of the Collector compress it: Go's own, golang/snappy 1.0.0,
// klauspost/compress 1.17.9 and pierrec/lz4 4.1.22. It has the point `m{a="b"} 1` at `T0`.
const bytesOf = (...base64: string[]): Buffer => Buffer.from(base64.join(''), 'base64');

const GZIP = bytesOf(
  'H4sIAAAAAAAA/+zLP07jQBQH4KusXu1it1rJN6AA0UCDUkySkTUCjyN7jECR745IGuAI6Pte837vzzlO6XgsdYg+/g',
  'AAAA'.repeat(21),
  'C/TnQx52Va50O+zW0uhyX6p3Msh+n0bTB+6Wsac/QxRhdDWocc/TmOqaX7qdR2PUmtzWW/tnyNz/k9+kjRxWt6WS8PS5tLHR6vMfaxbbsuWhnzQy1vd6lO0ce//39/ii7SclPb5za23bbtLvURAAD//x4swlqjAgEA',
);
const ZLIB = bytesOf(
  'eJzsyz9O40AUB+CrrF7tYrdayTegANFAg1JMkpE1Ao8je4xAke+OSBrgCOj7XvN+7885Tul4LHWIPv4',
  'AAAA'.repeat(21),
  'Av050MedlWudDvs1tLocl+qdzLIfp9G0wfulrGnP0MUYXQ1qHHP05jqml+6nUdj1Jrc1lv7Z8jc/5PfpI0cVrelkvD0ubSx0erzH2sW27LloZ80Mtb3epTtHHv/9/f4ou0nJT2+c2tt227S71EQAA//+1XIDq',
);
const ZSTD = bytesOf(
  'KLUv/aSjAgEAjQQAUkkdHmBn2wANWrpy2UjISJq0xhcYo5BtEqydrgt9RVFwCX369Ok+feN3XgPDmxMKxu9qEUGgq8ikfHO6f3yBVhezJoADN8ffCzIguR26mJFXVQIZky/3RA3RzdPvmXCTohD2BeDOEF2ch0RWUyzXzQe/o9UkQeVLCADi0JA5G1VXyYzTgIcDZdxpHiNzALn7Aj7rSYU=',
);
const LZ4 = bytesOf(
  'BCJNGGRwuboBAADfeyJwYWRkaW5nIjoiIAEA',
  '////'.repeat(86),
  'vvkMIiwicmVzb3VyY2VNZXRyaWNzIjpbeyJzY29wEQAXbQwA8g5uYW1lIjoibSIsImdhdWdlIjp7ImRhdGFQb2ludEAAkmF0dHJpYnV0ZQ8A/CtrZXkiOiJhIiwidmFsdWUiOnsic3RyaW5nVmFsdWUiOiJiIn19XSwidGltZVVuaXhOYW5vIjoiMTcwAQDwCCIsImFzSW50IjoiMSJ9XX19XX1dfV19AAAAAMDv578=',
);
const SNAPPY = bytesOf(
  'o4UEMHsicGFkZGluZyI6Ii',
  'D+AQ'.repeat(1023),
  'DKAQAAIP4BAP4BAP4BAP4BAP4BAP4BAP4BAGoBAGgiLCJyZXNvdXJjZU1ldHJpY3MiOlt7InNjb3AyEQAAbR0dcG5hbWUiOiJtIiwiZ2F1Z2UiOnsiZGF0YVBvaW50CUAgYXR0cmlidXRlCQ80a2V5IjoiYSIsInZhbHUFMRhzdHJpbmdWCQ9kImIifX1dLCJ0aW1lVW5peE5hbm8iOiIxNzA+AQBYIiwiYXNJbnQiOiIxIn1dfX1dfV19XX0=',
);
const SNAPPY_STREAM = bytesOf(
  '/wYAAHNOYVBwWQAVDACLkwLggIAEMHsicGFkZGluZyI6Ii',
  'D+AQ'.repeat(1023),
  'DKAQAAwAAA1taGTKMFACD+AQD+AQD+AQD+AQD+AQD+AQD+AQBqAQBoIiwicmVzb3VyY2VNZXRyaWNzIjpbeyJzY29wMhEAAG0dHXBuYW1lIjoibSIsImdhdWdlIjp7ImRhdGFQb2ludAlAIGF0dHJpYnV0ZQkPNGtleSI6ImEiLCJ2YWx1BTEYc3RyaW5nVgkPZCJiIn19XSwidGltZVVuaXhOYW5vIjoiMTcwPgEAWCIsImFzSW50IjoiMSJ9XX19XX1dfV19',
);

/** Each body follows its Content-Encoding. */
export const COMPRESSED: readonly (readonly [string, Buffer])[] = [
  ['gzip', GZIP],
  ['zlib', ZLIB],
  ['deflate', ZLIB],
  ['zstd', ZSTD],
  ['lz4', LZ4],
  ['snappy', SNAPPY],
  ['snappy', SNAPPY_STREAM],
  ['x-snappy-framed', SNAPPY_STREAM],
];
