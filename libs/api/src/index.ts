// The console's HTTP API. The browser and the server both compile against it.
import type { AlertsActions, AlertsViews } from './alerts.ts';
import type { HistoryViews } from './history.ts';
import type { OverviewViews } from './overview.ts';
import type { PairsActions, PairsViews } from './pairs.ts';
import type { RulesViews } from './rules.ts';
import type { SavingsViews } from './savings.ts';
import type { SessionViews } from './session.ts';
import type { SystemActions, SystemViews } from './system.ts';
import type { WhyViews } from './why.ts';

export type Views = SessionViews &
  OverviewViews &
  PairsViews &
  AlertsViews &
  HistoryViews &
  RulesViews &
  SavingsViews &
  WhyViews &
  SystemViews;
export type Actions = PairsActions & AlertsActions & SystemActions;
