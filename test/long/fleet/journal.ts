import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';

import type { Machine } from '@tandem/testing';

import { LoopbackServer, readBody } from '../../harness/servers/loopback-server.ts';
import type { Plan } from './plan.ts';

/** `arrived` is a Prometheus with the rules across clusters that is cut off from them whenever Tandem is. */
const SIDES = ['tandem', 'prometheus', 'arrived'] as const;

export type Side = (typeof SIDES)[number];
export type Labels = Readonly<Record<string, string>>;

interface Alert {
  readonly labels: Labels;
  readonly startsAt: string;
  readonly endsAt: string;
  /** Only a webhook gets this. */
  readonly status?: 'firing' | 'resolved';
}

export interface Setup {
  readonly plan: Plan;
  /** The name of the folder of rules. */
  readonly folder: string | undefined;
  readonly rules: number;
  readonly version: string;
  readonly machine: Machine;
}

type Fact =
  | ({ readonly kind: 'began' } & Setup)
  /** A `page` has reached the webhook. A `post` is what the evaluator of the rules sends to an Alertmanager. */
  | ({ readonly kind: 'page' | 'post'; readonly side: Side } & Alert)
  | { readonly kind: 'machine'; readonly load: number; readonly cpuSeconds: Readonly<Record<string, number>> }
  | { readonly kind: 'elected'; readonly replicas: Labels }
  | { readonly kind: 'log'; readonly line: string }
  | { readonly kind: 'killed' | 'restarted' | 'ended' };

export type Entry = Fact & { readonly atMs: number };

/** Writes all that a run sees to a file at once, so that it can be judged again. */
export class Journal {
  readonly #file: string;

  constructor(file: string) {
    this.#file = file;
    writeFileSync(file, '');
  }

  add(fact: Fact): void {
    appendFileSync(this.#file, `${JSON.stringify({ atMs: Date.now(), ...fact })}\n`);
  }
}

export function readJournal(file: string): readonly Entry[] {
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line) as Entry);
}

/** A webhook at `/<side>`, and an Alertmanager's API below it. */
export class Pager extends LoopbackServer {
  readonly #journal: Journal;

  constructor(journal: Journal) {
    super();
    this.#journal = journal;
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const side = SIDES.find((name) => request.url?.startsWith(`/${name}`) === true) ?? 'prometheus';
    const body = JSON.parse((await readBody(request)).toString()) as Alert[] | { alerts: Alert[] };
    const kind = Array.isArray(body) ? 'post' : 'page';
    for (const { labels, startsAt, endsAt, status } of Array.isArray(body) ? body : body.alerts) {
      this.#journal.add({ kind, side, labels, startsAt, endsAt, ...(status !== undefined && { status }) });
    }
    response.writeHead(200).end();
  }
}
