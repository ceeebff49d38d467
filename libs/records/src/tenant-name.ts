/** What a tenant's name may be made of, and its length: the rules of Cortex and Mimir, whose senders we serve. */
const TENANT = /^[A-Za-z0-9!\-_.*'()]{1,150}$/;

/** These rules in words, for messages. */
export const TENANT_RULE = "letters, digits and !-_.*'() only, 150 at most";

/** Whether a tenant may have this name. */
export function isTenant(name: string): boolean {
  return TENANT.test(name) && name !== '.' && name !== '..';
}
