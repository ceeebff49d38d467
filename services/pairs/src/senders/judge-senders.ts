import type { Instance } from '@tandem/admin/status/instances';
import type { Finding } from '@tandem/api/common';
import type { SampledSender } from '@tandem/ingest';

import { areConcurrent, comparable, copiesOf, type Copy, isPaired, isUp } from './copies.ts';
import { identicalFinding, loopFinding, namesakesFinding, twinsFinding } from './findings.ts';
import { areInterleaved, areUneven } from './interleaving.ts';
import { findNamesakes } from './namesakes.ts';
import { findTwins, type MayHavePeer } from './twins.ts';

type SenderName = Pick<SampledSender, 'tenant' | 'cluster' | 'replica'>;

/** What the samples show about one cluster. */
export interface SampledCluster {
  /** The replica names that two senders use. */
  readonly shared: readonly string[];
  /** Returns the replicas that scrape other targets than this one. */
  readonly unlike: (replica: string) => readonly string[];
  /** Whether one of its senders is in a finding. */
  readonly isDoubled: boolean;
  /** Whether the next samples may show a shared name. */
  readonly isUneven: boolean;
}

export interface SenderJudgement {
  /** The findings that belong to no single cluster. */
  readonly findings: readonly Finding[];
  /** Whether a finding tells more about a sender than that it lacks a label. */
  readonly explains: (sender: SenderName) => boolean;
  readonly of: (name: Omit<SenderName, 'replica'>) => SampledCluster | undefined;
}

interface Mistake {
  readonly finding: Finding;
  readonly senders: readonly SenderName[];
}

/** Mistakes with different remedies are listed up to this number. */
const MAX_FINDINGS = 5;

/**
 * Judges the series that the instances of ingest have sampled.
 *
 * @param mayHavePeer says whether a cluster may have a second replica that the samples lack
 */
export function judgeSenders(instances: readonly Instance[], mayHavePeer: MayHavePeer = () => false): SenderJudgement {
  const all = copiesOf(instances);
  const copies = all.filter(({ sender }) => !sender.isRelay);
  const tenants = [...Map.groupBy(copies, ({ sender }) => sender.tenant).values()];
  const mistakes = [...loops(all), ...tenants.flatMap((own) => [...doubles(own, mayHavePeer), ...namesakes(own)])];
  const concerned = mistakes.flatMap(({ senders }) => senders);
  const explained = new Set(concerned.map(senderOf));
  const doubled = new Set(concerned.map(clusterOf));
  const clusters = Map.groupBy(
    copies.filter(({ sender }) => isPaired(sender)),
    ({ sender }) => clusterOf(sender),
  );
  return {
    findings: summarise(mistakes),
    explains: (name) => explained.has(senderOf(name)),
    of: (name) => {
      const own = clusters.get(clusterOf(name));
      const isDoubled = doubled.has(clusterOf(name));
      return own && { ...judgeReplicas(own), isDoubled, isUneven: areUneven(own) };
    },
  };
}

function clusterOf({ tenant, cluster }: Omit<SenderName, 'replica'>): string {
  return JSON.stringify([tenant, cluster]);
}

function senderOf({ tenant, cluster, replica }: SenderName): string {
  return JSON.stringify([tenant, cluster, replica]);
}

/** Many pairs usually have the same mistake, so one example stands for all with its remedy. */
function summarise(mistakes: readonly Mistake[]): readonly Finding[] {
  const findings = mistakes.map(({ finding }) => finding).sort((a, b) => a.problem.localeCompare(b.problem));
  const kinds = Map.groupBy(findings, ({ remedy, paste = '' }) => remedy + paste);
  return [...kinds.values()].slice(0, MAX_FINDINGS).flatMap((alike) => alike.slice(0, 1));
}

/** @param copies those of one tenant */
function doubles(copies: readonly Copy[], mayHavePeer: MayHavePeer): readonly Mistake[] {
  const hasPairs = copies.some(({ sender }) => isPaired(sender));
  const twins = findTwins(copies, mayHavePeer).map((one) => ({
    finding: twinsFinding(one, hasPairs),
    senders: one.copies.map(({ sender }) => sender),
  }));
  const unpaired = Map.groupBy(
    copies.filter(({ sender }) => !isPaired(sender)),
    ({ sender }) => senderOf(sender),
  );
  const identical = [...unpaired.values()].filter(areInterleaved).flatMap((own) => own.slice(0, 1));
  return [...twins, ...identical.map((copy) => ({ finding: identicalFinding(copy), senders: [copy.sender] }))];
}

/** @param copies those of one tenant */
function namesakes(copies: readonly Copy[]): readonly Mistake[] {
  return findNamesakes(copies).map((two) => ({ finding: namesakesFinding(two), senders: [two[0].sender] }));
}

/** Another Tandem may write to this one, but only this one has the very samples that it has received. */
function loops(all: readonly Copy[]): readonly Mistake[] {
  const isOrigin = (relayed: Copy, { sender, hash, labels, timesMs }: Copy): boolean =>
    !sender.isRelay &&
    hash === relayed.hash &&
    Object.entries(labels).every(([name, value]) => name === sender.replicaLabel || relayed.labels[name] === value) &&
    timesMs.some((timeMs) => relayed.timesMs.includes(timeMs));
  return all
    .filter((copy) => copy.sender.isRelay && all.some((other) => isOrigin(copy, other)))
    .map((copy) => ({ finding: loopFinding(copy), senders: [copy.sender] }));
}

/** @param copies those of one cluster */
function judgeReplicas(copies: readonly Copy[]): Pick<SampledCluster, 'shared' | 'unlike'> {
  const replicas = Map.groupBy(copies, ({ sender }) => sender.replica ?? '');
  const named = (has: (own: readonly Copy[]) => boolean): string[] =>
    [...replicas].flatMap(([replica, own]) => (has(own) ? [replica] : [])).sort();
  return {
    shared: named(areInterleaved),
    unlike: (replica) => {
      const given = replicas.get(replica) ?? [];
      return named((own) => haveOtherTargets(own, given) || haveOtherTargets(given, own));
    },
  };
}

/** Whether most of a replica's targets have been scraped twice, while another replica has sent none of them. */
function haveOtherTargets(own: readonly Copy[], others: readonly Copy[]): boolean {
  const isSettled = (copy: Copy): boolean => isUp(copy) && copy.timesMs.length > 1;
  if (!others.some((copy) => isSettled(copy) && own.some((other) => areConcurrent(copy, other)))) return false;
  const [compared, ofOthers] = comparable(own, others);
  const extra = compared.filter((copy) => isSettled(copy) && !ofOthers.some(({ hash }) => hash === copy.hash));
  return extra.length > compared.length / 2 && extra.length >= Math.min(2, own.length);
}
