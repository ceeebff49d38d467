import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { parseConfig, secretKeys, SecretUrl, section } from '../../src/config/index.ts';
import { readPemFile, readSecretFile, readTextFile } from '../../src/config/text-file.ts';

const TEXT = 'a: 1\nteam: Müller\n';
const folder = mkdtempSync(join(tmpdir(), 'tandem-text-'));
afterAll(() => rmSync(folder, { recursive: true }));

function saved(bytes: Buffer | string): string {
  writeFileSync(join(folder, 'file'), bytes);
  return join(folder, 'file');
}

test.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-8 with CRLF', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
  ['UTF-8 with carriage returns alone', Buffer.from(TEXT.replaceAll('\n', '\r'))],
])('a file in %s is read', (_name, bytes) => {
  expect(readTextFile(saved(bytes))).toBe(TEXT);
});

test.each([
  ['Latin-1', 2, Buffer.from(TEXT, 'latin1')],
  ['UTF-16 LE', 1, Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
  ['UTF-16 BE', 1, Buffer.from(`\uFEFF${TEXT}`, 'utf16le').swap16()],
  ['UTF-16 without a mark', 1, Buffer.from('a: 1\n', 'utf16le')],
])('a file in %s is refused at line %i', (_name, line, bytes) => {
  const file = saved(bytes);
  expect(() => readTextFile(file)).toThrow(`${file}:${line}: the file is not in UTF-8`);
});

test('a replacement character that is really in the file is read', () => {
  expect(readTextFile(saved('# \uFFFD\n'))).toBe('# \uFFFD\n');
});

test('certificates in UTF-16 are refused for their encoding', () => {
  expect(() => readPemFile(saved(Buffer.from('\uFEFF-----BEGIN', 'utf16le')))).toThrow(':1: the file is not in UTF-8');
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
