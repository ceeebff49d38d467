import {
  alertsConfiguration,
  AlertsFleet,
  type AlertsFleetOptions,
  delay,
  freePorts,
  launchAlertmanager,
  type Peer,
  type WebhookBehaviour,
} from '@tandem/testing';

const PROGRAMS = ['tandem', 'alertmanager'] as const;

type Program = (typeof PROGRAMS)[number];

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

export const GROUP_INTERVAL_MS = 60_000;

interface WebhookFault {
  readonly id: 'slow' | 'failing';
  /** This completes the phrase "the webhook". */
  readonly title: string;
  /** The duration, counted from the first request. */
  readonly forMs: number;
  readonly answer: (sinceFirstMs: number) => ReturnType<WebhookBehaviour>;
}

const SLOW_MS = 30_000;
const FAILING_MS = 300_000;
/** The failing webhook is slow, so that concurrent requests would overlap. */
const RESPONSE_MS = 1000;

const WEBHOOK_FAULTS: readonly WebhookFault[] = [
  {
    id: 'slow',
    title: `takes ${SLOW_MS / 1000} s to answer`,
    forMs: SLOW_MS,
    answer: () => delay(SLOW_MS).then(() => 200),
  },
  {
    id: 'failing',
    title: `answers 500 for ${FAILING_MS / 60_000} minutes, then 200, each after ${RESPONSE_MS / 1000} s`,
    forMs: FAILING_MS,
    answer: (sinceFirstMs) => delay(RESPONSE_MS).then(() => (sinceFirstMs < FAILING_MS ? 500 : 200)),
  },
];

export interface AlertsPlan {
  /** An id such as `slow-tandem`, which is also the alert name. */
  readonly id: string;
  readonly fault: WebhookFault;
  readonly program: Program;
}

export const PLANS: readonly AlertsPlan[] = WEBHOOK_FAULTS.flatMap((fault) =>
  PROGRAMS.map((program) => ({ id: `${fault.id}-${program}`, fault, program })),
);
