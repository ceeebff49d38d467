export { alertCounts, alertsClientOf, firingLabels } from './client/client.ts';
export { alertsHandlers, ownAlertsHandlers } from './console/handlers.ts';
export type { ClientConfig } from './client/context.ts';
export { liveMembers } from './client/members.ts';
export { findWhy, type TargetWhy, type Why, type WhyQuery } from './nflog/why-evidence.ts';
export { decisive, nothingDecided, toldOf, verdict } from './nflog/why-verdict.ts';
export { isExpected, matchingTree, parseAlertLabels, routeTree, testRoute } from './commands/check/alert-routes.ts';
export { checkReport } from './commands/check/alerts.ts';
export { remoteTransport } from './client/remote-transport.ts';
