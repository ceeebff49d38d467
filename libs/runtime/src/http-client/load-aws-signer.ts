import type { AwsSigner } from './aws-signer.ts';
import type { ClientContext } from './connections.ts';
import type { SigV4Config } from './http-config.ts';

/** AWS's libraries are large, so only a process that signs loads them. */
export async function loadAwsSigner(config: SigV4Config, context: ClientContext): Promise<AwsSigner> {
  return new (await import('./aws-signer.ts')).AwsSigner(config, context);
}
