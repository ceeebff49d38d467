import type { Program } from '../launch/binary.ts';
import type { Requirement } from '../launch/requirement.ts';

export const DOCKER: Program = { binary: 'docker', condaPackage: 'docker-cli' };
export const DOCKER_COMPOSE: Program = { binary: 'docker-compose', condaPackage: 'docker-compose=5' };
export const HELM: Program = { binary: 'helm', condaPackage: 'kubernetes-helm=4' };

/** The lane builds the image `tandem` with this as `TANDEM_COMMIT`. */
export const IMAGE_COMMIT = '0123456789abcdef0123456789abcdef01234567';

/** This exists only in the lane's namespaces. */
export const ENGINE_SOCKET = '/run/containers/engine.sock';

/** The lane's own engine. Its tests use fixed names and ports and remove volumes, so they accept no other. */
export const laneEngine: Requirement = {
  name: 'containers',
  acquire: () =>
    process.env['DOCKER_HOST'] === `unix://${ENGINE_SOCKET}`
      ? Promise.resolve()
      : Promise.reject(new Error('run this file through "npm test", which starts its engine')),
};
