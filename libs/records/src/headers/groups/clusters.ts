import { group, header } from '../header.ts';
import { TARGET_NAMES } from '../types.ts';

export const CLUSTERS_GROUPS = {
  audit: group('A result of the audit in `commands`', ['audit'], {
    differing: header('differing', TARGET_NAMES, 'The `job` and `instance` of the targets that differ by replica.'),
  }),
};
