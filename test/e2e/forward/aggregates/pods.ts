import type { IncomingMessage, ServerResponse } from 'node:http';

import { Random, testSeed } from '@tandem/testing';

import { LoopbackServer } from '../../../harness/servers/loopback-server.ts';
import { CONTENT_TYPE } from './exposition.ts';
import type { Plan } from './plan.ts';
import { metricsOf, type Pod } from './traffic.ts';

/** The pods have run this long before the first scrape, so their counters are far from zero. */
const AGE_MS = 3_600_000;

/** Serves the pods of the job `web`, one of the job `batch`, and their list for service discovery. */
export class Pods extends LoopbackServer {
  restarts = 0;
  replacements = 0;
  readonly #plan: Plan;
  readonly #random = new Random(testSeed());
  /** A replaced pod answers until Prometheus stops asking. */
  readonly #byName = new Map<string, Pod>();
  readonly #web: string[];
  readonly #batch: string;

  constructor(plan: Plan) {
    super();
    this.#plan = plan;
    this.#web = Array.from({ length: plan.pods }, () => this.#create(Date.now() - AGE_MS));
    this.#batch = this.#create(Date.now() - AGE_MS);
  }

  get discoveryUrl(): string {
    return `${this.url}/discovery`;
  }

  /** Restarts a pod or replaces one, in turns. A restart fails two scrapes. */
  churn(): void {
    const name = this.#random.pick(this.#web);
    if (this.restarts > this.replacements) {
      this.#web[this.#web.indexOf(name)] = this.#create(Date.now());
      this.replacements++;
    } else {
      this.#byName.set(name, this.#podFrom(Date.now() + 2 * this.#plan.scrapeMs));
      this.restarts++;
    }
  }

  protected handle({ url = '' }: IncomingMessage, response: ServerResponse): undefined {
    const pod = this.#byName.get(url.slice(1));
    if (url === '/discovery') {
      const groups = [...this.#web.map((name) => this.#target('web', name)), this.#target('batch', this.#batch)];
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(groups));
    } else if (pod === undefined || pod.startedMs > Date.now()) response.writeHead(503).end();
    else response.writeHead(200, { 'content-type': CONTENT_TYPE }).end(metricsOf(pod, this.#plan.routes, Date.now()));
  }

  #target(job: string, pod: string): object {
    return { targets: [`127.0.0.1:${this.port}`], labels: { job, pod, instance: pod, __metrics_path__: `/${pod}` } };
  }

  #create(startedMs: number): string {
    const name = `pod-${this.#byName.size}`;
    this.#byName.set(name, this.#podFrom(startedMs));
    return name;
  }

  #podFrom(startedMs: number): Pod {
    return { startedMs, weight: 0.5 + this.#random.next() };
  }
}
