// Does for a rendered pod what a kubelet would, with the lane's container engine.
import { chmodSync, chownSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { delay, projectVolume, until } from '@tandem/testing';

import { docker, inspect } from '../../docker.ts';
import { type Container, type Manifest, named, ofKind, type Probe, type Workload } from '../manifests.ts';

export const NETWORK = 'pods';
/** A pod that names no user gets this one and the group 0, as on OpenShift. */
export const ASSIGNED_ID = 1_000_680_000;

type PodSpec = Workload['spec']['template']['spec'];

export async function addressOf(container: string): Promise<string> {
  return inspect(container, `{{.NetworkSettings.Networks.${NETWORK}.IPAddress}}`);
}

export class ContainerPod {
  readonly name: string;
  readonly #workload: Workload;
  readonly #spec: PodSpec;
  readonly #manifests: readonly Manifest[];
  readonly #folder: string;
  #generation = 0;
  #url = '';

  /** @param folder holds the volumes of all pods */
  constructor(manifests: readonly Manifest[], workload: Workload, ordinal: number, folder: string) {
    this.name = `${workload.metadata.name}-${ordinal}`;
    this.#workload = workload;
    this.#spec = workload.spec.template.spec;
    this.#manifests = manifests;
    this.#folder = join(folder, this.name);
  }

  /** Each start gives the pod a new address. */
  get url(): string {
    return this.#url;
  }

  /** Runs the init containers, starts the main one and waits until it is ready. Only claimed volumes have a past. */
  async start(): Promise<void> {
    this.#generation++;
    const [main] = this.#spec.containers;
    for (const { name } of main.volumeMounts) this.#prepareVolume(name);
    for (const container of this.#spec.initContainers ?? []) await docker('run', '--rm', ...this.#argsOf(container));
    await docker('run', '--detach', `--name=${this.name}`, ...this.#argsOf(main));
    this.#url = `http://${await addressOf(this.name)}:${main.ports[0].containerPort}`;
    await this.#untilStarted(main.startupProbe);
    await until(() => this.passes('readinessProbe'), { what: `${this.name} to be ready`, intervalMs: 1000 });
  }

  async passes(probe: 'startupProbe' | 'livenessProbe' | 'readinessProbe'): Promise<boolean> {
    const [main] = this.#spec.containers;
    const { httpGet, timeoutSeconds } = main[probe];
    if (httpGet?.port !== main.ports[0].name) throw new Error(`cannot run the ${probe} of ${this.name}`);
    const signal = AbortSignal.timeout(timeoutSeconds * 1000);
    return fetch(this.#url + httpGet.path, { signal }).then(
      ({ ok }) => ok,
      () => false,
    );
  }

  exec(...command: readonly string[]): Promise<string> {
    return docker('exec', this.name, ...command);
  }

  /** Sends SIGTERM, and SIGKILL when the grace period is over. Returns the exit code. */
  async delete(): Promise<number> {
    const hookSeconds = this.#spec.containers[0].lifecycle?.preStop.sleep.seconds ?? 0;
    await docker('stop', '-t', String(this.#spec.terminationGracePeriodSeconds - hookSeconds), this.name);
    const code = Number(await inspect(this.name, '{{.State.ExitCode}}'));
    await docker('rm', this.name);
    return code;
  }

  async #untilStarted({ failureThreshold, periodSeconds }: Probe): Promise<void> {
    for (let failures = 1; !(await this.passes('startupProbe')); failures++) {
      if (failures === failureThreshold || (await inspect(this.name, '{{.State.Running}}')) !== 'true') {
        throw new Error(`cannot start ${this.name}: ${await docker('logs', this.name)}`);
      }
      await delay(periodSeconds * 1000);
    }
  }

  #pathOf(volume: string): string {
    const isClaimed = this.#workload.spec.volumeClaimTemplates?.some(({ metadata }) => metadata.name === volume);
    return join(this.#folder, isClaimed === true ? volume : `${volume}-${this.#generation}`);
  }

  /** A volume belongs to root, so the pod can write to it only through its `fsGroup`. */
  #prepareVolume(name: string): void {
    const path = this.#pathOf(name);
    mkdirSync(path, { recursive: true });
    chownSync(path, 0, this.#spec.securityContext.fsGroup ?? ASSIGNED_ID);
    chmodSync(path, 0o2775);
    const secret = this.#spec.volumes.find((volume) => volume.name === name)?.secret;
    if (secret === undefined) return;
    const { data } = named(ofKind(this.#manifests, 'Secret'), secret.secretName);
    projectVolume(path, Object.fromEntries(Object.entries(data).map(([file, encoded]) => [file, atob(encoded)])));
    chmodSync(join(path, '..data'), 0o755);
  }

  #argsOf(container: Container): string[] {
    const { image, args, env, volumeMounts } = container;
    const variables = new Map(
      env.map(({ name, value = '', valueFrom }) => [
        name,
        valueFrom?.fieldRef?.fieldPath === 'metadata.name' ? this.name : value,
      ]),
    );
    return [
      '--pull=never',
      '--no-healthcheck',
      `--network=${NETWORK}`,
      `--hostname=${this.name}`,
      ...confinementOf(this.#spec, container),
      ...Array.from(variables, ([name, value]) => `--env=${name}=${value}`),
      ...volumeMounts.map(
        ({ name, mountPath, readOnly }) => `--volume=${this.#pathOf(name)}:${mountPath}:${readOnly ? 'ro' : 'rw'}`,
      ),
      image,
      ...args.map((arg) => arg.replaceAll(/\$\((\w+)\)/gu, (all, name: string) => variables.get(name) ?? all)),
    ];
  }
}

/** Turns the security contexts and the memory limit into flags. What they leave out is allowed, as on Kubernetes. */
function confinementOf(pod: PodSpec, { securityContext = {}, resources }: Container): string[] {
  const { runAsUser = ASSIGNED_ID, runAsGroup = 0, fsGroup = ASSIGNED_ID, seccompProfile } = pod.securityContext;
  const { allowPrivilegeEscalation = true, readOnlyRootFilesystem = false, capabilities } = securityContext;
  const memory = resources.limits?.memory;
  return [
    `--user=${runAsUser}:${runAsGroup}`,
    `--group-add=${fsGroup}`,
    `--read-only=${readOnlyRootFilesystem}`,
    ...(seccompProfile?.type === 'RuntimeDefault' ? [] : ['--security-opt=seccomp=unconfined']),
    ...(allowPrivilegeEscalation ? [] : ['--security-opt=no-new-privileges']),
    ...(capabilities?.drop ?? []).map((name) => `--cap-drop=${name}`),
    ...(memory === undefined ? [] : [`--memory=${memory}B`]),
  ];
}
