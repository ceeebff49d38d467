import type { Alert } from '@tandem/alertmanager';

import type { AlertSender } from '../members/hearing.ts';

/** What is known of one alert's posts. Times are log time, Unix ms. */
interface Posts {
  isViaPeer: boolean;
  onlyPeer: string | undefined;
  /** A post that was delayed has less of it left, so this is the longest of the episode. */
  lifetimeMs: number;
  /** The end of the last post that this instance took itself. */
  ownEndsAtMs: number;
  /** Whether a flush has left its expiry untold, because its only peer was silent. */
  isEndUntold: boolean;
  /** When this episode was first posted, if it follows such an expiry or an acknowledged episode. */
  beganAgainAtMs: number | undefined;
}

const UNKNOWN: Readonly<Posts> = {
  isViaPeer: false,
  onlyPeer: undefined,
  lifetimeMs: 0,
  ownEndsAtMs: 0,
  isEndUntold: false,
  beganAgainAtMs: undefined,
};

/** Remembers where each alert is posted, and for how long. */
export class AlertSenders {
  readonly #byFingerprint = new Map<string, Posts>();

  of(fingerprint: string): AlertSender & Pick<Posts, 'beganAgainAtMs'> {
    return this.#byFingerprint.get(fingerprint) ?? UNKNOWN;
  }

  postedHere(fingerprint: string, { endsAtMs }: Alert): void {
    const posts = this.#postsOf(fingerprint);
    posts.isViaPeer = false;
    posts.onlyPeer = undefined;
    posts.ownEndsAtMs = endsAtMs;
  }

  /** A sender whose post to this instance still holds is known to reach it too. */
  postedToPeer(fingerprint: string, { updatedAtMs }: Alert, peer: string): void {
    const posts = this.#postsOf(fingerprint);
    posts.isViaPeer = true;
    posts.onlyPeer = updatedAtMs > posts.ownEndsAtMs ? peer : undefined;
  }

  /** Notes the alert as a post has left it. */
  merged(fingerprint: string, { updatedAtMs, endsAtMs }: Alert, isSameEpisode: boolean): void {
    const posts = this.#postsOf(fingerprint);
    posts.lifetimeMs = Math.max(isSameEpisode ? posts.lifetimeMs : 0, endsAtMs - updatedAtMs);
    if (!isSameEpisode && posts.isEndUntold) posts.beganAgainAtMs = updatedAtMs;
  }

  /** Notes that a post is to page, even if receivers were not told of the end before it. */
  beganAgain(fingerprint: string, { updatedAtMs }: Alert): void {
    this.#postsOf(fingerprint).beganAgainAtMs = updatedAtMs;
  }

  /** Notes whether a flush has left the alert's expiry untold for a peer's silence. */
  flushed(fingerprint: string, isEndUntold: boolean): void {
    const posts = this.#byFingerprint.get(fingerprint);
    if (posts !== undefined) posts.isEndUntold = isEndUntold;
  }

  forget(fingerprint: string): void {
    this.#byFingerprint.delete(fingerprint);
  }

  #postsOf(fingerprint: string): Posts {
    const posts = this.#byFingerprint.get(fingerprint) ?? { ...UNKNOWN };
    this.#byFingerprint.set(fingerprint, posts);
    return posts;
  }
}
