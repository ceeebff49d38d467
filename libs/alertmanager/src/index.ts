export {
  compareText,
  compileAnchored,
  createMatcher,
  failure,
  isFarAhead,
  type Matcher,
  type MatchType,
  type Outcome,
  patternSizeProblem,
  success,
} from '@tandem/prometheus/series';
export { AlertTable } from './alerts/alert-table.ts';
export {
  type Alert,
  type ConditionalLabelDrop,
  type IntakeSettings,
  isEndedBySender,
  isResolved,
  lacksStart,
  type PostedAlert,
  mergeOrReplace,
  acceptAlert,
} from './alerts/alert.ts';
export { Inhibitor } from './alerts/inhibitor.ts';
export { ownedBy, TENANT_LABEL } from './alerts/tenant.ts';
export { type GroupOpening, GroupOpenings, isSameOpening } from './groups/group-openings.ts';
export { type FlushedAlert, type Group, type GroupRef, GroupTable, sortAlerts } from './groups/group-table.ts';
export { flushTimeoutMs, type GroupSchedule, tickAfter, tickBefore } from './groups/group-ticks.ts';
export { alertHash } from './labels/alert-hash.ts';
export {
  compareLabelSets,
  computeFingerprint,
  fingerprint,
  formatLabelSet,
  type LabelSet,
  type MatcherMode,
  sortedNames,
} from './labels/label-set.ts';
export { formatMatcher, formatMatchers, matchesAll } from './matchers/matcher.ts';
export { parseMatcher, parseMatchers } from './matchers/parse-matchers.ts';
export { type Member, MemberTable, ownerOf } from './members/member-table.ts';
export { decideNotification, type NotificationReason, type SkipReason } from './notifications/decide-notification.ts';
export {
  FAILURE_REASONS,
  type FailureReason,
  type Integration,
  type Notification,
  type SendOutcome,
} from './notifications/integration.ts';
export {
  applyNotification,
  type Claim,
  entryExpiresAtMs,
  isUncertain,
  type NotificationEntry,
  notificationKey,
  type NotificationRecord,
  type NotificationTarget,
  type ReceiverData,
  claimStatusOf,
  type TargetState,
} from './notifications/notification-log.ts';
export { suppress, type Suppression, type Suppressors } from './notifications/suppress.ts';
export { buildRoutes, groupOf, matchRoutes, type Route, type RouteSpec } from './routing/route.ts';
export { type MutedBy, TimeIntervals } from './routing/time-intervals.ts';
export {
  type Acknowledgement,
  acknowledgementOf,
  acknowledgementSilence,
  hasBegunAnew,
  keepAcknowledgement,
} from './silences/acknowledgement.ts';
export { SilenceTable } from './silences/silence-table.ts';
export {
  checkSilence,
  expireSilence,
  setSilence,
  type Silence,
  type SilenceChange,
  silenceRetainedUntilMs,
  silenceState,
  type SilenceState,
  type RequestedMatcher,
  type RequestedSilence,
} from './silences/silence.ts';
