// The flags and arguments of this package's commands. `operations.ts` and each command import them from here.

import { takes } from '@tandem/admin/operation/parameters';

export const CREATE = {
  isEmpty: takes.switch('--empty', 'do not copy the embedded log in storage.path into a new log on Kafka'),
};

const CHANGE = {
  timeoutMs: takes.duration('--timeout <duration>', 'maximum time to wait for the pipeline to drain', '10m'),
};

export const RENEW = CHANGE;

export const GROW = {
  to: takes.text('--to <number>', 'new partition count, a multiple of the current count'),
  ...CHANGE,
};

export const APPLY = {
  isDryRun: takes.switch('--dry-run', 'only show the changes'),
  mayShorten: takes.switch('--shorten', 'also lower retention times and sizes'),
  mayDrop: takes.switch('--drop-undelivered', 'do so even if samples go that a consumer has yet to read'),
};

export const BACKUP = {
  folder: takes.text('<folder>', 'a folder that holds no backup yet'),
  isStateOnly: takes.switch('--state-only', 'only silences, alerts, the notification log, elections and long windows'),
};

export const RESTORE = {
  folder: takes.text('<folder>', 'a folder that "tandem log backup" has written, or that of a stopped Tandem'),
  mayReplace: takes.switch('--replace', 'on Kafka, discard all that the topics have got since the backup'),
  mayDrop: takes.switch('--drop-undelivered', 'do so even if samples go that a consumer has yet to read'),
};
