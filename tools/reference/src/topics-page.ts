import { type TopicId, topicSettings } from '@tandem/log';
import { HEADER_GROUPS, type HeaderGroup } from '@tandem/records';
import { formatDuration, formatSize } from '@tandem/runtime/config';

import { code, type Page, page, table } from './markdown.ts';
import { type RecordNote, TOPIC_NOTES } from './topic-notes.ts';

export function topicsPage(): Page {
  const settings = topicSettings({ prefix: '', partitions: 1, hasRuleSets: true });
  const rows = settings.map(({ name, policy, retentionMs, maxRecordBytes }) => {
    const [usual] = TOPIC_NOTES[name as TopicId].records;
    const retention = retentionMs === undefined ? '' : formatDuration(retentionMs);
    return [code(name), usual.key, valueOf(usual), policy, retention, formatSize(maxRecordBytes)];
  });
  return page('topics', 'Topics', [
    'Topic names are prefixed with `stream.kafka.topic_prefix` (`tandem.`). A record’s timestamp is its log append time.\n' +
      'A value that links to a schema is Avro.\n',
    table(['topic', 'key', 'value', 'policy', 'retention', 'largest record'], rows),
    '## Other records\n',
    ...settings.flatMap(({ name }) => othersOf(name as TopicId)),
    '## Headers\n',
    'Times are Unix milliseconds.\n',
    ...Object.values<HeaderGroup>(HEADER_GROUPS).flatMap(headersIn),
  ]);
}

function valueOf({ schema, value }: RecordNote): string {
  return schema === '' ? value : `[${value}](../../proto/avro/${schema}.avsc)`;
}

function othersOf(topic: TopicId): readonly string[] {
  const { records, remarks } = TOPIC_NOTES[topic];
  const rows = records
    .filter(({ kind }, at) => at > 0 || kind !== '')
    .map((note) => [code(note.kind), note.key, valueOf(note)]);
  const parts = [
    ...(rows.length === 0 ? [] : [table(['kind', 'key', 'value'], rows)]),
    ...(remarks === undefined ? [] : [`${remarks}\n`]),
  ];
  return parts.length === 0 ? [] : [`### ${code(topic)}\n`, ...parts];
}

function headersIn({ on, writers, headers }: HeaderGroup): readonly string[] {
  const rows = Object.values(headers).map(({ name, type, meaning }) => [code(name), type.name, meaning]);
  return [`### ${on}\n`, `Written by: ${writers.join(', ')}.\n`, table(['header', 'type', 'meaning'], rows)];
}
