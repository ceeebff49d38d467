import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import type { RepartitionedLog } from '@tandem/log';
import { isAlerting } from '@tandem/rule-sources/config';

import type { TandemConfig } from '../../setup/config/schema.ts';
import type { Trimmer } from '../../setup/log/trimmer.ts';
import { localService, type TroubleSource } from '../trouble-pages.ts';
import { limitTroubles } from './limit-troubles.ts';
import { LogTroubles } from './log-troubles.ts';
import type { BuiltServices, ServiceOptions } from './service-parts.ts';

interface PagesOptions
  extends
    Pick<ServiceOptions, 'services' | 'defaultAddress' | 'isTls' | 'files' | 'instances'>,
    Pick<BuiltServices, 'putAlerts'> {
  readonly log: RepartitionedLog;
  readonly config: () => TandemConfig;
  readonly trimmer: Pick<Trimmer, 'troubles'>;
}

/** Says what a process of the pipeline pages for, and whom. */
export function pipelinePages(options: PagesOptions): TroubleSource {
  const { log, config, services, putAlerts, files, instances } = options;
  const isRollup = services.includes('rollup') || files?.rules.refusal !== undefined;
  const embedded = embeddedDriverOf(log);
  const ofLog = new LogTroubles(config(), services);
  const readsReports = isRollup || services.includes('dedup');
  const throughLog: TroubleSource['findOwn'] = async () => {
    // Kafka's ACLs let only a rollup with alerting rules write alerts.
    if (embedded === undefined && !(isRollup && isAlerting(config()))) return [];
    const { findOwnService } = await import('./own-alerts-service.ts');
    return findOwnService({ log, config, isLocal: false, isExpected: false });
  };
  return {
    troubles: async () => {
      const reported = readsReports ? (await instances()).instances : [];
      return [
        ...(embedded === undefined
          ? options.trimmer.troubles(reported)
          : ofLog.at(performance.now(), embedded.usage())),
        ...limitTroubles(reported),
      ];
    },
    settings: async () => {
      const { notifierSettings } = await import('./notifier.ts');
      const { alerting, externalUrl } = notifierSettings({ ...options, config: config() });
      return { alerting, externalUrl, tenant: config().ingest.default_tenant };
    },
    findOwn: putAlerts === undefined ? throughLog : localService(putAlerts),
  };
}
