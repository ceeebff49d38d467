import { parse } from 'yaml';

// These types have only the fields that the tests read.
export type Strings = Readonly<Record<string, string>>;

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels?: Strings };
}

export interface Probe {
  periodSeconds: number;
  timeoutSeconds: number;
  failureThreshold: number;
  httpGet?: { scheme: string; port: string; path: string };
  tcpSocket?: { port: string };
}

export interface Container {
  image: string;
  args: string[];
  resources: { limits?: { memory?: string | number } };
  securityContext?: {
    allowPrivilegeEscalation?: boolean;
    readOnlyRootFilesystem?: boolean;
    capabilities?: { drop: string[] };
  };
  env: { name: string; value?: string; valueFrom?: { fieldRef?: { fieldPath: string } } }[];
  volumeMounts: { name: string; mountPath: string; readOnly?: boolean }[];
}

interface MainContainer extends Container {
  lifecycle?: { preStop: { sleep: { seconds: number } } };
  ports: [{ name: string; containerPort: number }];
  startupProbe: Probe;
  livenessProbe: Probe;
  readinessProbe: Probe;
}

interface Selector {
  matchLabels: Strings;
}

export interface Workload extends Manifest {
  spec: {
    replicas?: number;
    serviceName?: string;
    selector: Selector;
    volumeClaimTemplates?: Manifest[];
    template: {
      metadata: { labels: Strings; annotations: Strings };
      spec: {
        serviceAccountName: string;
        terminationGracePeriodSeconds: number;
        securityContext: {
          runAsUser?: number;
          runAsGroup?: number;
          fsGroup?: number;
          seccompProfile?: { type: string };
        };
        initContainers?: Container[];
        containers: [MainContainer];
        volumes: { name: string; secret?: { secretName: string } }[];
      };
    };
  };
}

interface IngressRoute {
  path: string;
  pathType: 'Exact' | 'Prefix';
  backend: { service: { name: string; port: { name: string } } };
}

interface Kinds {
  ConfigMap: { data: Strings };
  Ingress: { spec: { rules: { host: string; http: { paths: IngressRoute[] } }[] } };
  Deployment: Workload;
  StatefulSet: Workload;
  Secret: { data: Strings };
  Service: { spec: { type?: string; selector: Strings; ports: object[] } };
  ServiceMonitor: { spec: { selector: Selector; endpoints: [{ port: string }] } };
  PrometheusRule: { spec: object };
  PodDisruptionBudget: { spec: { selector: Selector } };
  NetworkPolicy: { spec: { podSelector: Selector; ingress?: object[] } };
  HorizontalPodAutoscaler: { spec: { scaleTargetRef: object } };
  ScaledObject: {
    spec: { scaleTargetRef: object; maxReplicaCount: number; triggers: [{ metadata: { query: string } }] };
  };
}

export function ofKind<K extends keyof Kinds>(manifests: readonly Manifest[], ...kinds: K[]): (Manifest & Kinds[K])[] {
  return manifests.filter((manifest): manifest is Manifest & Kinds[K] => kinds.some((kind) => kind === manifest.kind));
}

export function workloadsOf(manifests: readonly Manifest[]): Workload[] {
  return ofKind(manifests, 'Deployment', 'StatefulSet');
}

export function named<T extends Manifest>(manifests: readonly T[], name: string | undefined): T {
  const found = manifests.find(({ metadata }) => metadata.name === name);
  if (found === undefined) throw new Error(`no manifest is named ${String(name)}`);
  return found;
}

export function selects(selector: Strings, labels: Strings = {}): boolean {
  return Object.entries(selector).every(([name, value]) => labels[name] === value);
}

export function ingressRoutes(manifests: readonly Manifest[], host: string): IngressRoute[] {
  const { rules } = named(ofKind(manifests, 'Ingress'), 'tandem').spec;
  return rules.flatMap((rule) => (rule.host === host ? rule.http.paths : []));
}

/** Returns the Service and port to which an ingress controller sends a request: the longest match wins. */
export function backendOf(manifests: readonly Manifest[], host: string, wanted: string): string | undefined {
  const [route] = ingressRoutes(manifests, host)
    .filter(({ path, pathType }) => wanted === path || (pathType === 'Prefix' && wanted.startsWith(`${path}/`)))
    .toSorted((a, b) => b.path.length - a.path.length);
  return route && `${route.backend.service.name}:${route.backend.service.port.name}`;
}

/** Returns the rendered tandem.yaml. */
export function configOf(manifests: readonly Manifest[]): { web: Record<string, unknown> } {
  const encoded = named(ofKind(manifests, 'Secret'), 'tandem-config').data['tandem.yaml'] ?? '';
  return parse(Buffer.from(encoded, 'base64').toString()) as { web: Record<string, unknown> };
}
