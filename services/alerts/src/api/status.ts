import { formatGoJson } from '@tandem/go/json';

import type { Operation } from './backend.ts';
import { jsonResponse } from './responses.ts';

/** The Alertmanager version whose API is implemented. */
export const COMPATIBLE_VERSION = '0.35.0';

/** `GET /status` */
export const getStatus: Operation = (_request, { backend, version }) => {
  const status = backend.clusterStatus();
  const peers = backend.members().map(({ name, address }) => ({ address, name }));
  const body = {
    cluster: status === 'disabled' ? { peers: [], status } : { name: backend.self.name, peers, status },
    config: { original: backend.config().original },
    uptime: new Date(backend.self.startedAtMs).toISOString(),
    // amtool requires every field, and clients check the compatible Alertmanager version.
    versionInfo: {
      branch: 'tandem',
      buildDate: '',
      buildUser: '',
      goVersion: `node ${process.version}`,
      revision: `tandem ${version}`,
      version: COMPATIBLE_VERSION,
    },
  };
  return jsonResponse(formatGoJson(body));
};
