// What formats 5 to 7 stored of aggregates, where it differs from today.
import { AvroRecord } from '@tandem/records';
import {
  array,
  boolean,
  double,
  int,
  long,
  map,
  nullable,
  record,
  stored,
  string,
  type TypeOf,
} from '@tandem/records/shapes';

const AGGREGATE_ENTRIES = stored('AggregateEntries', '37297444db025e4a', {
  versions: array(
    record('EntriesVersion', {
      fromMs: nullable(long),
      entries: array(
        record('StoredEntry', {
          match: array(string),
          without: array(string),
          type: nullable(string),
          gauges: string,
        }),
      ),
      intervalMs: nullable(long),
      tenants: nullable(array(string)),
      clusterLabel: string,
      clusterLabels: map(string),
    }),
  ),
  periods: string,
});

const AGGREGATOR_STATE = stored('AggregatorState', '8d9750b2e5d1dd3e', {
  metrics: array(
    record('StoredMetric', {
      key: string,
      entryType: string,
      versionMs: double,
      newestMs: double,
      lateMs: double,
      heardMs: double,
      pausedMs: double,
      resumedMs: double,
      continuedMs: array(double),
      outputs: array(
        record('StoredOutput', {
          labels: array(string),
          kind: string,
          operator: string,
          intervalMs: double,
          total: array(double),
          totalMs: double,
          droppedLabel: string,
          lateSeries: array(
            record('StoredLateSeries', {
              total: array(double),
              cutMs: double,
              untilMs: double,
            }),
          ),
          waiting: array(
            record('StoredStretch', {
              fromMs: double,
              toMs: double,
              growth: array(double),
              coveredMs: double,
            }),
          ),
          beganMs: double,
          cutMs: double,
          timeMs: double,
          countedMs: double,
          isStale: boolean,
          members: array(
            record('StoredSeries', {
              high: int,
              low: int,
              versionMs: double,
              state: int,
              timeMs: double,
              stepMs: double,
              dueMs: double,
              value: array(double),
              valueMs: double,
              isFirst: boolean,
              held: array(double),
              heldMs: double,
            }),
          ),
          slots: array(
            record('StoredSlot', {
              timeMs: double,
              cutMs: nullable(double),
              openedMs: double,
              lateMs: double,
              growth: array(double),
              coveredMs: double,
              earlier: array(
                record('StoredEarlierStretch', {
                  fromMs: double,
                  toMs: double,
                  growth: array(double),
                  coveredMs: double,
                }),
              ),
              isReset: boolean,
              values: array(
                record('StoredValue', {
                  member: int,
                  value: array(double),
                }),
              ),
            }),
          ),
        }),
      ),
    }),
  ),
});

export type OldAggregatorState = TypeOf<typeof AGGREGATOR_STATE>;

export const oldEntriesRecord = new AvroRecord(AGGREGATE_ENTRIES);
export const oldStateRecord = new AvroRecord(AGGREGATOR_STATE);
