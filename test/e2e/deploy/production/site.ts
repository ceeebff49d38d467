// Fills in a production tandem.yaml as a user does, and runs it.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { REQUEST_HEADERS } from '@tandem/remote-write';
import {
  createCertificates,
  freePort,
  launch,
  runTandem,
  ScriptedServer,
  STOP_TIMEOUT_MS,
  TANDEM,
  tempDir,
  until,
  withoutTestVariables,
} from '@tandem/testing';
import { Agent, fetch, type Response } from 'undici';

import { decodeBody } from '../../../harness/data/decode-body.ts';
import { bodyOf } from '../../../harness/load/write-request.ts';
import { runAllSteps } from '../../../harness/stage/cleanup.ts';
import { type LogName, PRODUCTION, productionFile, withRulesAndAlerts } from '../../../harness/stage/production.ts';

const PASSWORD = 'opensesame';
const HASH = '$2b$04$FHPYOGpTFM1wL0.v6erBiO1k4SWOZygvniY1vSdP08E2ByKYkfX3q';
const RULES = { groups: [{ name: 'all', rules: [{ record: 'job:up:sum', expr: 'sum by (job) (up)' }] }] };

type Texts = Readonly<Record<string, string>>;

/** What a user knows of their Kafka and Redis. */
interface Servers {
  /** The real addresses, by those of the example. */
  readonly addresses: Texts;
  readonly files: Texts;
  /** The private authorities of Kafka and Redis, as PEM text. */
  readonly authorities?: string;
  readonly env: Texts;
}

export const NO_SERVERS: Servers = { addresses: {}, files: {}, env: {} };

export class ProductionSite {
  readonly #folder = tempDir('production');
  readonly #store = new ScriptedServer();
  readonly #ends: (() => unknown)[] = [() => this.#folder.remove()];
  #env: Texts = {};
  #url = '';
  #client = new Agent();

  async fillIn(log: LogName, servers: Servers): Promise<void> {
    const { path } = this.#folder;
    const { ca, server } = await createCertificates(path, 'Authority of Tandem');
    await this.#store.start();
    this.#client = new Agent({ connect: { ca } });
    this.#ends.unshift(() => Promise.all([this.#client.destroy(), this.#store.stop()]));
    const address = `127.0.0.1:${await freePort()}`;
    this.#url = `https://${address}`;
    const mine = {
      ...servers.addresses,
      'https://store.example.org': this.#store.url,
      'tandem.example.org': 'localhost',
      '/etc/tandem': path,
    };
    const files = {
      'tandem.yaml': filledIn(withAuthorities(withRulesAndAlerts(productionFile(log, 'tandem.yaml'))), mine),
      'web.yml': filledIn(readFileSync(join(PRODUCTION, 'web.yml'), 'utf8'), { HASH }),
      'tandem.crt': server.cert,
      'tandem.key': server.key,
      'store.password': PASSWORD,
      'all.rules.yml': JSON.stringify(RULES),
      'alertmanager.yml': JSON.stringify({ route: { receiver: 'team' }, receivers: [{ name: 'team' }] }),
      'store-ca.crt': ca,
      'kafka-ca.crt': servers.authorities ?? ca,
      'redis-ca.crt': servers.authorities ?? ca,
      ...servers.files,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(path, name), text);
    this.#env = {
      TANDEM_STORAGE_PATH: join(path, 'data'),
      TANDEM_WEB_LISTEN_ADDRESS: address,
      ...servers.env,
    };
  }

  /** Returns the output of a command. @throws {Error} with that output, if it fails */
  async run(...args: readonly string[]): Promise<string> {
    const { exit, output } = await runTandem(args, { cwd: this.#folder.path, env: this.#env });
    if (exit.code !== 0) throw new Error(output);
    return output;
  }

  async start(): Promise<void> {
    const tandem = await launch({
      name: 'tandem',
      command: process.execPath,
      args: [TANDEM, 'up'],
      cwd: this.#folder.path,
      env: { ...withoutTestVariables(), ...this.#env },
      stopTimeoutMs: STOP_TIMEOUT_MS,
      ready: () =>
        this.ask('prometheus', '/-/ready').then(
          ({ ok }) => ok,
          () => false,
        ),
    });
    this.#ends.unshift(() => tandem.stop());
  }

  /** Posts the body as remote write, if there is one. */
  ask(user: string | undefined, path: string, body?: Uint8Array): Promise<Response> {
    const headers = user === undefined ? {} : { authorization: loginOf(user) };
    const request = body && { method: 'POST', body, headers: { ...headers, ...REQUEST_HEADERS.v1 } };
    return fetch(this.#url + path, { headers, dispatcher: this.#client, ...request });
  }

  /** Both replicas send a sample. Returns the values that the store gets with its password. */
  async deliverPair(): Promise<number[]> {
    const timestampsMs = [Date.now()];
    for (const [firstValue, replica] of ['a', 'b'].entries()) {
      const body = bodyOf({ metric: 'queue_length', cluster: 'team1', replica, timestampsMs, firstValue });
      const answer = await this.ask('prometheus', '/api/v1/write', body);
      if (!answer.ok) throw new Error(`cannot write a sample: ${await answer.text()}`);
    }
    await until(() => this.#storedValues().length > 0, { what: 'a sample in the store' });
    return this.#storedValues();
  }

  stop(): Promise<void> {
    return runAllSteps(this.#ends);
  }

  #storedValues(): number[] {
    return this.#store.received
      .filter(({ headers }) => headers.authorization === loginOf('tandem'))
      .flatMap(({ body }) => decodeBody('v1', body))
      .filter(({ labels }) => labels['__name__'] === 'queue_length')
      .flatMap(({ samples }) => samples.map(({ value }) => value));
  }
}

function loginOf(user: string): string {
  return `Basic ${btoa(`${user}:${PASSWORD}`)}`;
}

/** Removes the # from the lines for private authorities. */
function withAuthorities(text: string): string {
  return text.replaceAll(/^( +)# (?=.*ca_file)/gmu, '$1');
}

/** Changes only the lines that ask for it. @throws {Error} if an example's address is left */
function filledIn(text: string, mine: Texts): string {
  const filled = text.replaceAll(/^.*# YOURS/gmu, (line) =>
    Object.entries(mine).reduce((changed, [example, own]) => changed.replace(example, () => own), line),
  );
  if (filled.includes('example.org')) throw new Error(`cannot fill in the file:\n${filled}`);
  return filled;
}
