import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { createCertificates, tempDir } from '@tandem/testing';

export interface GitServer {
  /** The repository's address, in the form that npm takes. */
  readonly url: string;
  readonly caFile: string;
  stop(): Promise<void>;
}

/** Serves a repository on loopback as static files, which git can clone with its "dumb" protocol. */
export async function serveOverHttps(repository: string): Promise<GitServer> {
  const folder = tempDir('git-server').path;
  const { caFile, server: keyPair } = await createCertificates(folder);
  const root = join(folder, 'public');
  const bare = join(root, 'tandem.git');
  execFileSync('git', ['clone', '--quiet', '--bare', repository, bare]);
  execFileSync('git', ['repack', '-adq'], { cwd: bare });
  execFileSync('git', ['update-server-info'], { cwd: bare });

  const server = createServer({ cert: keyPair.cert, key: keyPair.key }, (request, response) => {
    const { pathname } = new URL(request.url ?? '/', 'https://127.0.0.1');
    readFile(join(root, pathname)).then(
      (content) => response.end(content),
      () => response.writeHead(404).end(),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    url: `git+https://127.0.0.1:${port}/tandem.git`,
    caFile,
    stop: async () => {
      server.close().closeAllConnections();
      await once(server, 'close');
    },
  };
}
