import type { TLSSocket } from 'node:tls';

import { changedKeys } from '@tandem/runtime/config';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError, type ProblemList, TandemError } from '@tandem/runtime/errors';
import {
  type Certificates,
  type CertificateSource,
  FollowedFiles,
  type SecretFiles,
} from '@tandem/runtime/secret-files';
import type { RequestHead, ServerTls } from '@tandem/runtime/server';
import type { Logger } from '@tandem/runtime/telemetry';

import { type Authentication, BasicAuth } from '../users/basic-auth.ts';
import { refused } from '../users/credentials.ts';
import type { ComparePassword } from '../users/password-thread.ts';
import { clientPolicyOf, wantsTls } from '../users/tls-config.ts';
import { parseWebConfig, type WebConfig } from '../users/web-config.ts';
import { certificatesOf, checkUsable, refusalOf, secureContextOf } from './tls.ts';

interface WebFileOptions {
  readonly compare: ComparePassword;
  /** The users that other settings name, each with its key. */
  readonly namedUsers?: readonly (readonly [user: string, key: string])[];
  /** Says what other settings lack for these users. */
  readonly warningsOf?: (users: readonly string[]) => readonly string[];
}

/** A `web.yml` that has passed all checks. */
interface Loaded {
  readonly config: WebConfig;
  readonly certificates: CertificateSource;
}

class InvalidWebFileError extends TandemError implements ProblemList {
  readonly listsProblems = true;

  constructor(file: string, problems: readonly string[]) {
    super('TANDEM_SERVER_WEB_CONFIG', `cannot use "${file}": ${problems.join('\n')}`);
  }
}

/**
 * The TLS settings, users and headers of a `--web.config.file`. The file and the files it refers to are reloaded when
 * they change, and an invalid change is ignored. Turning TLS or client certificates on or off requires a restart.
 */
export class WebFile {
  readonly tls: ServerTls | undefined;
  readonly #file: string;
  readonly #logger: Logger;
  readonly #options: WebFileOptions;
  readonly #basicAuth: BasicAuth;
  readonly #followed: FollowedFiles<Loaded>;
  #config: WebConfig;
  #certificates: Certificates = {};
  #warnings: readonly string[] = [];
  #version = 0;

  /** @throws {TandemError} `TANDEM_SERVER_WEB_CONFIG` if the file is invalid */
  constructor(file: string, logger: Logger, options: WebFileOptions) {
    this.#options = options;
    this.#basicAuth = new BasicAuth(options.compare);
    this.#file = file;
    this.#logger = logger;
    const initial = load(file);
    this.#config = initial.config;
    this.#followed = new FollowedFiles({
      paths: [file],
      read: () => this.#reload(),
      isSame: (one, other) => changedKeys(one.config, other.config).length === 0,
      initial,
    });
    this.#apply(initial.config, initial.certificates.current());
    this.tls = wantsTls(this.#config.tls) ? this.#serverTls() : undefined;
  }

  async authenticate(request: RequestHead): Promise<Authentication> {
    try {
      return await this.#basicAuth.authenticate(request, () => this.#refresh());
    } catch (error) {
      this.#logger.error({ error }, 'cannot check a password');
      return refused(503, 'cannot check the password, try again', { 'retry-after': '1' });
    }
  }

  get hasUsers(): boolean {
    this.#refresh();
    return this.#basicAuth.hasUsers;
  }

  /** What is valid but probably not meant. Each is also logged when it first appears. */
  get warnings(): readonly string[] {
    return this.#warnings;
  }

  headers(): Readonly<Record<string, string>> {
    return this.#config.headers;
  }

  secretFiles(): readonly SecretFiles[] {
    this.#refresh();
    return [this.#followed, ...this.#followed.current().certificates.files];
  }

  #serverTls(): ServerTls {
    return {
      requestsClientCert: clientPolicyOf(this.#config.tls).requests,
      verifiesEveryClient: () => {
        this.#refresh();
        const { requires, verifies } = clientPolicyOf(this.#config.tls);
        return requires && verifies;
      },
      context: () => secureContextOf(this.#config.tls, this.#certificates),
      version: () => {
        this.#refresh();
        return this.#version;
      },
      refusal: (socket: TLSSocket) => refusalOf(this.#config.tls, socket),
    };
  }

  #refresh(): void {
    const { config, certificates } = this.#followed.current();
    const current = certificates.current();
    if (config !== this.#config || current !== this.#certificates) this.#apply(config, current);
  }

  #reload(): Loaded {
    const loaded = load(this.#file);
    const { tls, users } = loaded.config;
    // A file that is half written, or a template's loop over nothing, would let everybody in.
    if (this.#basicAuth.hasUsers && users === undefined) {
      throw new InvalidWebFileError(this.#file, [
        'it has no users; to remove all of them, write "basic_auth_users: {}"',
      ]);
    }
    const before = this.#config.tls;
    if (wantsTls(tls) !== wantsTls(before) || clientPolicyOf(tls).requests !== clientPolicyOf(before).requests) {
      throw new InvalidWebFileError(this.#file, ['turning TLS or client certificates on or off requires a restart']);
    }
    return loaded;
  }

  #apply(config: WebConfig, certificates: Certificates): void {
    this.#config = config;
    this.#basicAuth.setUsers(config.users ?? {});
    this.#certificates = certificates;
    this.#version++;
    const before = new Set(this.#warnings);
    const ofUsers = this.#options.warningsOf?.(Object.keys(config.users ?? {})) ?? [];
    this.#warnings = [...new Set([...config.warnings, ...this.#missingUsers(), ...ofUsers])];
    for (const problem of this.#warnings) {
      if (!before.has(problem)) this.#logger.warn({ problem }, 'the web configuration is probably not as meant');
    }
  }

  #missingUsers(): readonly string[] {
    const { namedUsers = [] } = this.#options;
    const { users = {} } = this.#config;
    return namedUsers
      .filter(([user]) => !Object.hasOwn(users, user))
      .map(
        ([user, key]) =>
          `${key}: ${JSON.stringify(user)} is no user of ${this.#file}: add the user, or remove the name`,
      );
  }
}

/** @throws {TandemError} if the file is invalid, the certificate or key is unreadable, or they do not match */
function load(file: string): Loaded {
  const outcome = parseWebConfig(file, readText(file));
  if (!outcome.ok) throw new InvalidWebFileError(file, outcome.problems);
  const { config } = outcome;
  const certificates = certificatesOf(config.tls);
  try {
    if (wantsTls(config.tls)) checkUsable(config.tls, certificates.current());
    return { config, certificates };
  } catch (error) {
    throw new InvalidWebFileError(file, [`tls_server_config: ${describeError(error)}`]);
  }
}

function readText(file: string): string {
  try {
    return readTextFile(file);
  } catch (cause) {
    throw new TandemError('TANDEM_SERVER_WEB_CONFIG', `cannot read "${file}"`, { cause });
  }
}
