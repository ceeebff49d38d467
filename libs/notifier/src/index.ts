export { ClusterActivity } from './cluster-activity.ts';
export type { Destination } from './destination.ts';
export { NOTIFIER_METRICS } from './metrics.ts';
export { Notifier } from './notifier.ts';
export { alertIdOf, outgoingLabels, recordOf, withTenant } from './outgoing-labels.ts';
export { EvaluationBacklog } from './evaluation-backlog.ts';
export type { NotifierSettings } from './settings.ts';
export { type Trouble, TroubleSender, type TroubleSettings } from './trouble-sender.ts';
