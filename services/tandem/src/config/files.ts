import { X509Certificate } from 'node:crypto';
import { statSync } from 'node:fs';
import { createSecureContext } from 'node:tls';

import { type ConfigProblem } from '@tandem/runtime/config';
import { readPemFile, readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';

/** The keys beside the one that names a file. */
interface Section {
  readonly enabled?: boolean;
  readonly cert_file?: string;
}

const PEM_KEYS: ReadonlySet<string> = new Set(['ca_file', 'cert_file', 'key_file']);

/** Opens every file that a configuration names (keys that end in `_file`), and lists those that cannot be used. */
export function unreadableFiles(config: unknown, path = ''): readonly ConfigProblem[] {
  if (typeof config !== 'object' || config === null) return [];
  return Object.entries(config).flatMap(([key, value]: [string, unknown]) => {
    const where = Array.isArray(config) ? `${path}[${key}]` : path === '' ? key : `${path}.${key}`;
    if (typeof value !== 'string') return unreadableFiles(value, where);
    try {
      if (key.endsWith('_file')) open(value, key, config);
      return [];
    } catch (error) {
      return [{ where, message: `cannot read the file: ${describeError(error)}` }];
    }
  });
}

function open(file: string, key: string, section: Section): void {
  // A pipe gives its content only once.
  if (statSync(file).isFIFO() || section.enabled === false) return;
  if (PEM_KEYS.has(key)) checkPem(file, key === 'key_file', section);
  else readTextFile(file);
}

function checkPem(file: string, isKey: boolean, { cert_file: certFile }: Section): void {
  const pem = readPemFile(file);
  try {
    if (isKey) createSecureContext({ key: pem, cert: certFile && readPemFile(certFile) });
    else new X509Certificate(pem);
  } catch (cause) {
    throw new Error(`${file} has no ${isKey ? 'key for cert_file' : 'certificate'} in PEM form`, { cause });
  }
}
