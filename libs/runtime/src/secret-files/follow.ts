// A thread follows each file once. A client that is made later, after a reload for example, thus knows the last good
// contents, and what is reported about a file is true of all its users.
import { resolve } from 'node:path';

import { readPemFile, readSecretFile } from '../config/text-file.ts';
import { FollowedFiles } from './followed-files.ts';
import { checkCertificates, checkKey, checkWhole, validitiesIn } from './pem.ts';

/** PEM text, given directly or in a file. An empty string means that it is not set. */
export interface PemSource {
  readonly text: string;
  readonly file: string;
}

export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

const secrets = new Map<string, FollowedFiles<string>>();
const authorities = new Map<string, FollowedFiles<string>>();
const keyPairs = new Map<string, FollowedFiles<KeyPair>>();

/**
 * Follows a password, token or key, without the white space around it.
 *
 * @param initial what the file held when the configuration was read
 */
export function followSecret(file: string, initial = ''): FollowedFiles<string> {
  const path = resolve(file);
  const check = (text: string): void => {
    if (text === '') throw new Error(`${path} is empty`);
    checkWhole(text, path);
  };
  const read = (): string => readSecretFile(path);
  return secrets.getOrInsertComputed(
    path,
    () => new FollowedFiles({ paths: [path], read, check, initial: initial || undefined }),
  );
}

/** Follows a bundle of authorities. It counts as valid until its last one ends, because old ones are often left in. */
export function followAuthorities(file: string): FollowedFiles<string> {
  const path = resolve(file);
  const create = (): FollowedFiles<string> =>
    new FollowedFiles({
      paths: [path],
      read: () => readPemFile(path),
      check: (text) => checkCertificates(text, path),
      validityOf: (text) => validitiesIn(text).at(-1),
    });
  return authorities.getOrInsertComputed(path, create);
}

/** Follows a certificate and its key as one, because they are seldom replaced at the same instant. */
export function followKeyPair(givenCert: PemSource, givenKey: PemSource): FollowedFiles<KeyPair> {
  const cert = withAbsolutePath(givenCert);
  const key = withAbsolutePath(givenKey);
  const check = (pair: KeyPair): void => {
    checkCertificates(pair.cert, cert.file || 'cert');
    if (key.file !== '' || key.text !== '') checkKey(pair.key, pair.cert, key.file || 'key');
  };
  const create = (): FollowedFiles<KeyPair> =>
    new FollowedFiles({
      paths: [cert.file, key.file].filter((file) => file !== ''),
      read: () => ({ cert: readPem(cert), key: readPem(key) }),
      check,
      isSame: (one, other) => one.cert === other.cert && one.key === other.key,
      validityOf: (pair) => validitiesIn(pair.cert).at(0),
    });
  return keyPairs.getOrInsertComputed(JSON.stringify([cert, key]), create);
}

function withAbsolutePath({ text, file }: PemSource): PemSource {
  return { text, file: file === '' ? '' : resolve(file) };
}

function readPem({ text, file }: PemSource): string {
  return file === '' ? text : readPemFile(file);
}
