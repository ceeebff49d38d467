export {
  asksForGzip,
  type BodyOutcome,
  type BodyRefusal,
  type Handler,
  type HttpRequest,
  type HttpResponse,
  type ReadinessCheck,
  type Route,
} from './http.ts';
export { SERVER_METRICS } from './metrics.ts';
export { type ListenAddress, type ServerOptions } from './options.ts';
export { otlpRefusal } from './otlp-refusal.ts';
export { createServer, type HttpServer } from './server.ts';
export { reloadRoute, type ReloadAnswer, type ReloadRouteOptions } from './reload-route.ts';
export { type Admission, type RequestHead, type ServerSecurity, type ServerTls } from './security.ts';
