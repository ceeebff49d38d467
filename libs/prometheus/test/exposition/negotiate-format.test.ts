import { describe, expect, test } from '@jest/globals';

import { negotiateFormat } from '../../src/exposition/negotiate-format.ts';

const PROTOBUF = 'application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited';
const text = (escaping: string): string => `text/plain; version=0.0.4; charset=utf-8; escaping=${escaping}`;
const protobuf = (escaping: string): string =>
  `application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited; escaping=${escaping}`;

describe('the response format', () => {
  test.each([
    [undefined, text('underscores')],
    ['', text('underscores')],
    ['*/*', text('underscores')],
    ['text/html, application/xml;q=0.9', text('underscores')],
    ['text/plain;version=0.0.4;escaping=allow-utf-8', text('allow-utf-8')],
    ['text/plain; escaping=unheard-of', text('underscores')],
    ['application/openmetrics-text;version=1.0.0;escaping=allow-utf-8,text/plain;q=0.5', text('allow-utf-8')],
    [PROTOBUF, protobuf('underscores')],
    [`text/plain;version=0.0.4;q=0.5,${PROTOBUF};escaping=allow-utf-8;q=0.6`, protobuf('allow-utf-8')],
    [`text/plain;version=0.0.4;q=0.6,${PROTOBUF};escaping=allow-utf-8;q=0.5`, text('underscores')],
    // Prometheus 3 sends this when it wants native histograms.
    [
      `${PROTOBUF};q=0.6,application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.5`,
      protobuf('allow-utf-8'),
    ],
    ['text/plain;q=0.6,application/openmetrics-text;escaping=allow-utf-8;q=0.5', text('underscores')],
    ['application/vnd.google.protobuf;proto=other;encoding=delimited', text('underscores')],
  ])('for Accept %p is %s', (accept, contentType) => {
    expect(negotiateFormat(accept).contentType).toBe(contentType);
  });
});
