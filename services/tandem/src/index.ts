export { type ClusterStatus, type DedupStatus } from '@tandem/dedup';

export { HTTP_ROUTES, type DocumentedRoute } from './reference/http.ts';
export { renderReference } from './reference/render.ts';
