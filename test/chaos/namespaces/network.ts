import { execFileSync } from 'node:child_process';

import { expectOwnNamespaces } from '@tandem/testing';

const FIRST_GROUP = 61_000;
/** A connection's mark has the host that opened it in its low byte, and the firewall's generation above that. */
const GENERATION = 0x100;

/** A machine of a {@link Network}. */
export interface Host {
  readonly id: number;
  /** Starts a process on this host. */
  readonly runWith: readonly string[];
  /** The ports on which it listens. */
  readonly ports: number[];
}

/**
 * Divides the loopback of the test's own namespace into hosts, and drops packets between them. A host's processes run
 * with its group id, which tells the firewall who opened a connection. Packets are dropped on arrival, so their sender
 * gets neither an error nor a reset. The test's own process is on no host, and reaches all.
 */
export class Network {
  readonly #hosts: Host[] = [];
  readonly #forgotten: string[] = [];
  #cuts: { readonly from: Host; readonly to: Host }[] = [];
  #generation = 0;

  addHost(): Host {
    const id = this.#hosts.length + 1;
    const host = { id, runWith: ['setpriv', `--regid=${FIRST_GROUP + id}`, '--keep-groups'], ports: [] };
    this.#hosts.push(host);
    this.#apply();
    return host;
  }

  /** Drops what some hosts send to others, whichever side has opened the connection. */
  drop(senders: readonly Host[], receivers: readonly Host[]): void {
    this.#cuts.push(...senders.flatMap((from) => receivers.map((to) => ({ from, to }))));
    this.#apply();
  }

  /** Drops packets both ways. */
  separate(some: readonly Host[], others: readonly Host[]): void {
    this.drop(some, others);
    this.drop(others, some);
  }

  /** Drops for ever the packets of the connections that these hosts have open, like a firewall that lost its state. */
  forgetConnections(hosts: readonly Host[]): void {
    for (let generation = 0; generation <= this.#generation; generation++)
      this.#forgotten.push(...hosts.map(({ id }) => `-m connmark --mark ${generation * GENERATION + id}`));
    this.#generation += 1;
    this.#apply();
  }

  /** Ends the cuts to and from these hosts. Forgotten connections stay dead. */
  heal(hosts: readonly Host[] = this.#hosts): void {
    this.#cuts = this.#cuts.filter(({ from, to }) => !hosts.includes(from) && !hosts.includes(to));
    this.#apply();
  }

  #apply(): void {
    expectOwnNamespaces();
    const mark = ({ id }: Host): string =>
      `-A OUTPUT -p tcp --syn -m owner --gid-owner ${FIRST_GROUP + id} -j CONNMARK --set-mark ${this.#generation * GENERATION + id}`;
    const cut = this.#cuts.flatMap(({ from, to }) => [
      ...to.ports.map((port) => `-m connmark --mark ${from.id}/0xff -p tcp --dport ${port}`),
      ...from.ports.map((port) => `-m connmark --mark ${to.id}/0xff -p tcp --sport ${port}`),
    ]);
    const drops = [...this.#forgotten, ...cut].map((match) => `-A INPUT ${match} -j DROP`);
    execFileSync('iptables-restore', { input: ['*filter', ...this.#hosts.map(mark), ...drops, 'COMMIT\n'].join('\n') });
  }
}
