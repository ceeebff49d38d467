import { type Member } from '@tandem/alertmanager';
import { alertsKey, memberRecord } from '@tandem/records';
import { type LogRecord } from '@tandem/log';

import { type Written } from '../log/written.ts';

/** Times are Unix ms. */
export interface Heartbeat {
  readonly member: Member;
  readonly startedAtMs: number;
  /** The sender's local time. */
  readonly sentAtMs: number;
}

export type DecodedMember =
  | { readonly kind: 'heard'; readonly heartbeat: Heartbeat }
  | { readonly kind: 'left'; readonly name: string }
  | { readonly kind: 'unreadable'; readonly problem: string };

/** Encodes and decodes one cluster's records in the `members` topic. */
export class MemberCodec {
  readonly #cluster: string;
  readonly #prefix: string;
  readonly #decoder = new TextDecoder();

  constructor(cluster: string) {
    this.#cluster = cluster;
    this.#prefix = this.#decoder.decode(alertsKey(cluster, ''));
  }

  heartbeat({ member, startedAtMs, sentAtMs }: Heartbeat): Written {
    return { key: this.#key(member.name), ...memberRecord.encode({ ...member, startedAtMs, sentAtMs }) };
  }

  left(name: string): Written {
    return { key: this.#key(name), value: null };
  }

  /** Returns `undefined` for a record of another cluster. */
  decode(record: LogRecord): DecodedMember | undefined {
    const text = record.key === null ? '' : this.#decoder.decode(record.key);
    if (!text.startsWith(this.#prefix)) return undefined;
    if (record.value === null) return { kind: 'left', name: text.slice(this.#prefix.length) };
    const decoded = memberRecord.decode(record);
    if (!decoded.ok) return { kind: 'unreadable', problem: decoded.problem };
    const { startedAtMs, sentAtMs, ...member } = decoded.value;
    return { kind: 'heard', heartbeat: { member, startedAtMs, sentAtMs } };
  }

  #key(name: string): Uint8Array {
    return alertsKey(this.#cluster, name);
  }
}
