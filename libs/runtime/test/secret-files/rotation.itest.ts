import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeEach, describe, expect, it } from '@jest/globals';
import { type Certificates, createCertificates, projectVolume, tempDir } from '@tandem/testing';

import { changedKeys, parseConfig, secretKeys, section } from '../../src/config/index.ts';
import {
  type CertificateSource,
  certificateSource,
  reportSecretFiles,
  type SecretFiles,
  secretFilesIn,
  secretSource,
  troublesOf,
} from '../../src/secret-files/index.ts';
import { createMetrics, NO_LOGGER } from '../../src/telemetry/index.ts';

const DAY_MS = 86_400_000;
const root = tempDir('secret-files');
const newFolder = (): string => mkdtempSync(join(root.path, 'case-'));
const first = await createCertificates(newFolder());
const second = await createCertificates(newFolder());
const OTHER_KIND_OF_KEY = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });

let folder: string;
beforeEach(() => {
  folder = newFolder();
});
afterAll(() => root.remove());

const pathOf = (name: string): string => join(folder, name);
const write = (name: string, text: string): void => writeFileSync(pathOf(name), text);
const textsOf = ({ ca, client }: Certificates): Record<string, string> => ({ ca, cert: client.cert, key: client.key });
const tlsConfig = (): object => ({ ca_file: pathOf('ca'), cert_file: pathOf('cert'), key_file: pathOf('key') });
const problemsOf = (files: readonly SecretFiles[]): string[] => files.flatMap((each) => each.state().problem ?? []);

function install(certificates: Certificates): void {
  for (const [name, text] of Object.entries(textsOf(certificates))) write(name, text);
}

function sourceInUse(): CertificateSource {
  install(first);
  const source = certificateSource(tlsConfig());
  source.current();
  return source;
}

describe('certificates', () => {
  it('follow the volume of a Secret, and stay the same object if only its other files change', () => {
    projectVolume(folder, textsOf(first));
    const source = certificateSource(tlsConfig());
    const before = source.current();
    projectVolume(folder, { ...textsOf(first), other: 'new' });
    expect(source.current()).toBe(before);
    projectVolume(folder, textsOf(second));
    expect(source.current()).toEqual(textsOf(second));
  });

  it.each([
    ['a certificate without its key', 'cert', second.client.cert, 'key does not belong to the certificate'],
    ['a key without its certificate', 'key', second.client.key, 'key does not belong to the certificate'],
    ['a key of another algorithm', 'key', OTHER_KIND_OF_KEY, 'key does not belong to the certificate'],
    ['half a key', 'key', second.client.key.slice(0, 100), 'key has no key in PEM form'],
    ['an empty certificate', 'cert', '', 'cert has no certificate in PEM form'],
    ['half a chain', 'cert', first.client.cert + first.ca.slice(0, 100), 'cert ends in the middle of a PEM block'],
    ['an empty bundle', 'ca', '', 'ca has no certificate in PEM form'],
    ['half a bundle', 'ca', second.ca + first.ca.slice(0, -10), 'ca ends in the middle of a PEM block'],
    ['a bundle that is cut in a marker', 'ca', `${second.ca}-----BE`, 'ca ends in the middle of a PEM block'],
  ])('stay as they were with %s, until the rest is written', (_what, name, text, problem) => {
    const source = sourceInUse();
    write(name, text);
    expect(source.current()).toEqual(textsOf(first));
    expect(problemsOf(source.files)).toEqual([pathOf(problem)]);
    install(second);
    expect(source.current()).toEqual(textsOf(second));
    expect(problemsOf(source.files)).toEqual([]);
  });

  it('are known to a client that is made while a file is missing', () => {
    sourceInUse();
    rmSync(pathOf('key'));
    expect(certificateSource(tlsConfig()).current()).toEqual(textsOf(first));
  });

  it.each([
    ['a year', 365 * DAY_MS, 14 * DAY_MS],
    ['a day', DAY_MS, 0.1 * DAY_MS],
    ['an hour', 3_600_000, 15 * 60_000],
  ])('that last %s are announced shortly before their end', (_what, untilMs, noticeMs) => {
    const state = { renewals: 0, problem: undefined, validity: { fromMs: 0, untilMs } };
    const kindsAt = (nowMs: number): string[] =>
      troublesOf({ paths: ['a'], state: () => state }, state, nowMs).map(({ kind }) => kind);
    const times = [untilMs - noticeMs - 1, untilMs - noticeMs, untilMs + 1];
    expect(times.map(kindsAt)).toEqual([[], ['expiring'], ['expired']]);
  });
});

describe('a password', () => {
  const schema = section({ ...secretKeys('password', 'A password.') });
  function read(env: Record<string, string> = {}): { readonly password_file?: string | undefined } {
    const outcome = parseConfig(schema, { argv: [], env, text: `password_file: ${pathOf('password')}` });
    if (!outcome.ok) throw new Error(JSON.stringify(outcome.problems));
    return outcome.config;
  }

  it.each([
    ['empty', () => write('password', '\n')],
    ['missing', () => rmSync(pathOf('password'))],
    ['half a key', () => write('password', first.client.key.slice(0, 100))],
  ])('stays as it was at the start while its file is %s', (_what, change) => {
    write('password', 'first');
    const source = secretSource('first', pathOf('password'));
    change();
    expect(source()).toBe('first');
    write('password', 'second\n');
    expect(source()).toBe('second');
  });

  it('is not read from a pipe a second time', () => {
    execFileSync('mkfifo', [pathOf('password')]);
    expect(secretSource('first', pathOf('password'))()).toBe('first');
  });

  it('is no change of the configuration, which would ask for a restart', () => {
    write('password', 'first');
    const before = read();
    write('password', 'second');
    expect(changedKeys(before, read())).toEqual([]);
  });

  it('is not taken from a file that a variable overrides', () => {
    write('password', 'of the file');
    expect(read({ TANDEM_PASSWORD: 'of the variable' }).password_file).toBeUndefined();
  });
});

describe('the report', () => {
  it('covers the files of a configuration, and no label that looks like one', () => {
    const headers = new Map([['X-Key', { files: [pathOf('header')] }]]);
    const http = { tls_config: tlsConfig(), http_headers: headers, basic_auth: { password_file: pathOf('password') } };
    const config = [{ http, key: 'text', url_file: '', external_labels: { log_file: 'a' }, kubeconfig_file: 'b' }];
    const paths = secretFilesIn(config).flatMap((files) => files.paths);
    expect(paths).toEqual(['ca', 'cert', 'key', 'header', 'password'].map(pathOf));
  });

  it('logs each change once, and shows the present state as metrics', async () => {
    const source = sourceInUse();
    const metrics = createMetrics({ version: '1', processMetrics: false });
    const lines: string[] = [];
    const keep = ({ file }: Record<string, unknown>, text: string): number => lines.push(`${String(file)}: ${text}`);
    const logger = { ...NO_LOGGER, info: keep, warn: keep };
    let nowMs = Date.now();
    reportSecretFiles({ files: () => source.files.slice(1), metrics, logger, now: () => nowMs });
    await metrics.render();
    write('cert', second.client.cert);
    await metrics.render();
    expect(await metrics.render()).toContain(`tandem_secret_file_usable{file="${pathOf('cert')}"} 0`);
    write('key', second.client.key);
    const untilMs = Date.parse(new X509Certificate(second.client.cert).validTo);
    expect(await metrics.render()).toContain(`timestamp_seconds{file="${pathOf('cert')}"} ${untilMs / 1000}`);
    nowMs = untilMs - 60_000;
    expect(await metrics.render()).toContain(`tandem_secret_file_usable{file="${pathOf('cert')}"} 1`);
    expect(lines).toEqual([
      `${pathOf('cert')}: cannot use a secret as it is on disk, keeping the last good one`,
      `${pathOf('cert')}: a secret has changed on disk, and is now in use`,
      `${pathOf('cert')}: a certificate expires soon`,
    ]);
  });
});
