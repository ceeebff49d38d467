import {
  alertsConfiguration,
  AlertsFleet,
  freePorts,
  launchAlertmanager,
  type AlertsFleetOptions,
  type Peer,
} from '@tandem/testing';

export const PROGRAMS = ['tandem', 'alertmanager'] as const;

export type Program = (typeof PROGRAMS)[number];

export interface Cluster {
  readonly instances: readonly { readonly url: string }[];
  stop(): Promise<void>;
}

/** Starts three instances of a program with its default settings. */
export function startCluster(program: Program, options: AlertsFleetOptions): Promise<Cluster> {
  return program === 'tandem' ? AlertsFleet.start(options) : startAlertmanagers(options);
}

async function startAlertmanagers(options: AlertsFleetOptions): Promise<Cluster> {
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const instances: Peer[] = [];
  const stop = async (): Promise<void> => {
    for (const instance of instances) await instance.stop();
  };
  try {
    for (const [index, address] of addresses.entries()) {
      const name = `alertmanager-${index}`;
      const cluster = { address, peers: addresses.slice(0, index) };
      instances.push(await launchAlertmanager({ name, config: alertsConfiguration(name, options), cluster }));
    }
  } catch (error) {
    await stop();
    throw error;
  }
  return { instances, stop };
}
