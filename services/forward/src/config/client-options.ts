import type { RemoteWriteClientOptions } from '@tandem/remote-write/client';
import { httpConfigOf } from '@tandem/runtime/http-config';

import type { TargetConfig } from './index.ts';
import { tenancyOf } from './tenants.ts';

export function clientOptions(target: TargetConfig): RemoteWriteClientOptions {
  return {
    url: target.url.reveal(),
    timeoutMs: target.remote_timeout ?? target.timeout,
    http: httpConfigOf(target),
    tenantHeader: target.tenant_header,
    tenantIds: tenancyOf(target).ids,
  };
}
