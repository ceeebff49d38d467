import { z } from 'zod';

/** The name that somebody gives with an action. */
export const GIVEN_NAME = z.string().trim().max(100).default('');

/** Several people may share a login, so a given name stands before it. Returns "" if there is neither. */
export function authorOf(user: string | null, givenName: string): string {
  if (user === null) return givenName;
  return givenName === '' || givenName === user ? user : `${givenName} (${user})`;
}
