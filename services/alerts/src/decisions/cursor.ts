import { Buffer } from 'node:buffer';

import { type DecisionPlace } from './index-row.ts';

const PLACE = /^(-?\d{1,16})\.(\d{1,9})\.(\d{1,16})$/u;

/** Encodes a position as an opaque pagination cursor. */
export function encodeCursor({ timeMs, partition, offset }: DecisionPlace): string {
  return Buffer.from(`${timeMs}.${partition}.${offset}`).toString('base64url');
}

/** Returns `undefined` for an invalid cursor. */
export function decodeCursor(cursor: string): DecisionPlace | undefined {
  const match = PLACE.exec(Buffer.from(cursor, 'base64url').toString('latin1'));
  if (match === null) return undefined;
  const [timeMs = 0, partition = 0, offset = 0] = match.slice(1).map(Number);
  return { timeMs, partition, offset };
}
