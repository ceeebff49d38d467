import { describe, expect, test } from '@jest/globals';

import { asLogError, BrokerError, isTransient } from '../../../src/kafka/wire/errors.ts';
import { LogError } from '../../../src/log-error.ts';

describe('a Kafka error', () => {
  test.each([
    [3, 'unknown-topic'],
    [10, 'too-large'],
    [47, 'fenced'],
    [90, 'fenced'],
    [6, 'unavailable'],
    [19, 'unavailable'],
    [29, 'misconfigured'],
    [58, 'misconfigured'],
    [4242, 'unavailable'],
  ] as const)('with code %d becomes "%s"', (code, reason) => {
    const error = asLogError(new BrokerError(code), 'append');
    expect(error.reason).toBe(reason);
    expect(error.message).toMatch(/^cannot append: /);
  });

  test('is transient if a retry may succeed', () => {
    expect(isTransient(new BrokerError(6))).toBe(true);
    expect(isTransient(new BrokerError(51))).toBe(true);
    expect(isTransient(new BrokerError(88))).toBe(true);
    expect(isTransient(new BrokerError(10))).toBe(false);
    expect(isTransient(new BrokerError(47))).toBe(false);
    expect(isTransient(new Error('ECONNREFUSED'))).toBe(true);
    expect(isTransient(new LogError('closed', 'x'))).toBe(false);
  });

  test.each([
    ['DEPTH_ZERO_SELF_SIGNED_CERT', 'misconfigured'],
    ['ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE', 'misconfigured'],
    ['ERR_SSL_TLSV1_ALERT_INTERNAL_ERROR', 'unavailable'],
  ])('from TLS with code %s becomes "%s"', (code, reason) => {
    expect(asLogError(Object.assign(new Error('TLS'), { code }), 'reach Kafka').reason).toBe(reason);
  });

  test.each([
    ['Authentication failed: Invalid username or password', 'misconfigured'],
    ['Authentication failed during authentication due to invalid credentials with SASL mechanism X', 'misconfigured'],
    ['Authentication failed', 'misconfigured'],
    ['[7d0ab893]: Access denied', 'misconfigured'],
    ['[446c81dc]: Too many connects', 'unavailable'],
    ['Authentication failed: credentials for user could not be verified', 'unavailable'],
    ['Request is not valid given the current SASL state', 'unavailable'],
    ['Closed connection', 'unavailable'],
    ['the connection to kafka.invalid:9092 was closed', 'unavailable'],
  ])('from a login that says "%s" becomes "%s"', (text, reason) => {
    const error = new Error(`SASL PLAIN authentication failed: ${text}`);
    error.name = 'KafkaJSSASLAuthenticationError';
    expect(asLogError(error, 'reach Kafka')).toMatchObject({ reason, message: expect.stringContaining(text) });
  });

  test('that is already a LogError is returned unchanged', () => {
    const error = new LogError('full', 'x');
    expect(asLogError(error, 'append')).toBe(error);
  });
});

test.each([
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', 'unable to verify the first certificate', 'ca_file'],
  ['ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE', 'sslv3 alert bad certificate', 'cert_file'],
  [undefined, 'Closed connection', 'TLS or SASL'],
  [undefined, 'Request is not valid given the current SASL state', 'listener has no SASL'],
])('the error %s "%s" points to %s', (code, text, setting) => {
  expect(asLogError(Object.assign(new Error(text), { code }), 'connect').message).toContain(setting);
});
