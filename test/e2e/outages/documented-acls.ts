import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';

/** These codes come from the Kafka protocol. */
const TOPIC = 2;
const GROUP = 3;
const TRANSACTIONAL_ID = 5;
export const READ = 3;
export const WRITE = 4;
const DELETE = 6;
const DESCRIBE = 8;
const DESCRIBE_CONFIGS = 10;
const ALLOW_PREFIXED = { permissionType: 3, resourcePatternType: 4, host: '*' };

type Acl = typeof ALLOW_PREFIXED &
  Record<'principal' | 'resourceName', string> &
  Record<'resourceType' | 'operation', number>;

/** The ACLs that the manual lists for a service, and no others. */
export function aclsOf(service: string, row = service): Acl[] {
  const page = readFileSync(join(ROOT, 'docs/reference/acls.md'), 'utf8');
  const cells =
    page
      .split('\n')
      .find((line) => line.startsWith(`| ${row} `))
      ?.split('|')
      .slice(2) ?? [];
  const [read = [], written = [], groups = [], trimmed = []] = cells.map((cell) => cell.match(/[\w-]+/gu) ?? []);
  const allow = (operation: number, resourceType: number, names: readonly string[]): Acl[] =>
    names.map((name) => ({
      ...ALLOW_PREFIXED,
      principal: `User:${service}`,
      operation,
      resourceType,
      resourceName: `tandem.${name}`,
    }));
  return [
    allow(DESCRIBE, TOPIC, ['']),
    allow(DESCRIBE_CONFIGS, TOPIC, ['']),
    allow(DESCRIBE, GROUP, ['']),
    allow(READ, TOPIC, read),
    allow(WRITE, TOPIC, written),
    allow(DELETE, TOPIC, trimmed),
    allow(READ, GROUP, groups),
    allow(WRITE, TRANSACTIONAL_ID, groups),
  ].flat();
}
