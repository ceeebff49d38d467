import { duration, secretKeys, secretUrl, section } from '@tandem/runtime/config';
import { tlsSection } from '@tandem/runtime/connection-config';
import { z } from 'zod';

const nodes = z.array(z.string().regex(/^[^\s,]+:\d{1,5}$/, 'expected host:port'));

const redisSection = section({
  url: secretUrl(['redis', 'rediss'])
    .optional()
    .describe('URL of a standalone Redis server, for example redis://redis:6379/0.'),
  sentinels: nodes.default([]).describe('Addresses of Sentinels, instead of url.'),
  sentinel_name: z.string().default('mymaster').describe('Name of the primary that the Sentinels watch.'),
  cluster_nodes: nodes.default([]).describe('Seed nodes of a Redis Cluster, instead of url.'),
  username: z.string().optional().describe('ACL user.'),
  ...secretKeys('password', 'Password of the user.'),
  sentinel_username: z.string().optional().describe('ACL user for the Sentinels, if they require one.'),
  ...secretKeys('sentinel_password', 'Password for the Sentinels.'),
  key_prefix: z.string().min(1).default('tandem').describe('Prefix for all keys and channels.'),
  timeout: duration({ min: '100ms', max: '1m' })
    .default(2000)
    .describe('Timeout for one command, including the time to connect.'),
  tls: tlsSection,
});

/** Configures the lease store, where elections are announced. */
export const leaseSection = section({
  driver: z
    .enum(['embedded', 'redis'])
    .default('embedded')
    .describe('Lease store to use. The embedded store keeps its data in storage.path.'),
  redis: redisSection,
})
  .refine(
    ({ driver, redis }) =>
      driver !== 'redis' || redis.url !== undefined || redis.sentinels.length > 0 || redis.cluster_nodes.length > 0,
    { path: ['redis', 'url'], error: 'expected url, sentinels or cluster_nodes with lease.driver redis' },
  )
  .refine(
    ({ redis }) =>
      [redis.url !== undefined, redis.sentinels.length > 0, redis.cluster_nodes.length > 0].filter(Boolean).length <= 1,
    { path: ['redis', 'url'], error: 'expected one of url, sentinels and cluster_nodes' },
  );
