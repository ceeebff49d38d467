import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { parseConfig, secretKeys, SecretUrl, section } from '../../src/config/index.ts';
import { readPemFile, readSecretFile, readTextFile } from '../../src/config/text-file.ts';

const TEXT = 'a: 1\r\nteam: Müller\r\n';
const folder = mkdtempSync(join(tmpdir(), 'tandem-text-'));
afterAll(() => rmSync(folder, { recursive: true }));

function saved(bytes: Buffer | string): string {
  writeFileSync(join(folder, 'file'), bytes);
  return join(folder, 'file');
}

test.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16 LE', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
  ['UTF-16 BE', Buffer.from(`\uFEFF${TEXT}`, 'utf16le').swap16()],
])('a file in %s is read', (_name, bytes) => {
  expect(readTextFile(saved(bytes))).toBe(TEXT);
});

test.each([
  ['Latin-1', 2, Buffer.from(TEXT, 'latin1')],
  ['UTF-16 without a mark', 1, Buffer.from(TEXT, 'utf16le')],
  ['UTF-16 that is cut short', 2, Buffer.from(`\uFEFF${TEXT}`, 'utf16le').subarray(0, 21)],
])('a file in %s is refused at line %i', (_name, line, bytes) => {
  const file = saved(bytes);
  expect(() => readTextFile(file)).toThrow(`${file}:${line}: unknown encoding`);
});

test('lines may end in a carriage return alone', () => {
  expect(readTextFile(saved('# rules\rgroups: []\r'))).toBe('# rules\ngroups: []\n');
});

test('a bundle of certificates may have comments in Latin-1', () => {
  expect(readPemFile(saved(Buffer.from('# Autorité\n-----BEGIN', 'latin1')))).toContain('\n-----BEGIN');
});

const schema = section({ ...secretKeys('password', 'A password.') });
const parse = (text: string) => parseConfig(schema, { argv: [], env: {}, text });

test('a secret file is stripped of its byte-order mark and line breaks', () => {
  const file = saved('\uFEFFhorse\r\n\r\n');
  const outcome = parse(`password_file: ${file}`);
  expect([readSecretFile(file), outcome.ok && outcome.config.password?.reveal()]).toEqual(['horse', 'horse']);
});

test('a trailing "---" is accepted, and a second document is rejected', () => {
  expect(parse('---\npassword: a\n---\n# the end\n').ok).toBe(true);
  expect(parse('password: a\n---\npassword: b\n')).toMatchObject({ problems: [{ where: 'configuration:2:1' }] });
});

test('a URL prints without its query values', () => {
  expect(String(new SecretUrl('https://store/write?api-key=abc&YWJjZA=='))).toBe(
    'https://store/write?api-key=<secret>&<secret>',
  );
});
