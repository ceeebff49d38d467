export type { AccessGuard } from './guards/access-guard.ts';
export { guardEntrance } from './guards/entrance.ts';
export { openSecurity, openWebSecurity } from './open-security.ts';
export { type AccessConfig, type ConsoleAccess, consoleLimits } from './users/roles.ts';
export { isCrossSite, refusingForgedPosts } from './requests/cross-site.ts';
