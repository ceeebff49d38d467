// Reads from `prometheus.yml` how the series that a Prometheus sends differ from those in its own answers.
import { documentsIn, fieldsOf } from '@tandem/aggregates/savings';
import type { Relabeling } from '@tandem/prometheus/relabel';
import { relabelConfigs, relabelingOf } from '@tandem/remote-write/relabel-config';

import type { Labels } from './selectors.ts';

export interface WriteEntry {
  /** Names the entry without its URL, which may hold a secret. */
  readonly place: string;
  /** Entries with the same rules have the same text. */
  readonly rulesText: string;
  readonly relabeling: Relabeling | undefined;
  readonly sendsHistograms: boolean;
}

export interface Sender {
  readonly externalLabels: Labels;
  readonly entries: readonly WriteEntry[];
}

export function senderOf(server: string, configuration: string): Sender {
  const [document] = documentsIn(configuration);
  const fields = fieldsOf(document?.read.ok === true ? document.read.value : undefined);
  const labels = fieldsOf(fieldsOf(fields.get('global')).get('external_labels'));
  return {
    externalLabels: Array.from(labels, ([name, value]) => ({ name, value: String(value) })).filter(
      ({ value }) => value !== '',
    ),
    entries: Array.from(fieldsOf(fields.get('remote_write')).values(), (entry, at) =>
      writeEntryOf(entry, `remote_write entry ${at + 1} of ${server}`),
    ),
  };
}

function writeEntryOf(entry: unknown, place: string): WriteEntry {
  const fields = fieldsOf(entry);
  // Rules that cannot be read excuse nothing.
  const rules = relabelConfigs.safeParse(fields.get('write_relabel_configs')).data ?? [];
  return {
    place,
    rulesText: JSON.stringify(rules),
    relabeling: relabelingOf(rules),
    sendsHistograms:
      fields.get('send_native_histograms') === true ||
      fields.get('protobuf_message') === 'io.prometheus.write.v2.Request',
  };
}
